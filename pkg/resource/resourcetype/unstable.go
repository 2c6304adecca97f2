package resourcetype

// writableWhileUnstable has the types that accept an update or a delete before their last change is stable, with the source of that fact.
// It must have each such type whose stability depends on the user's code or DNS, or the fix would wait for the fault that it fixes.
//
// A Lambda function is not listed. Lambda rejects its updates while one is in progress, which ends without running the code. Nor is a version,
// because calls on a pending one fail (https://docs.aws.amazon.com/lambda/latest/dg/functions-states.html).
var writableWhileUnstable = map[string]string{
	// The sizes and the launch settings can be changed during a scaling activity.
	"AWS::AutoScaling::AutoScalingGroup": "https://docs.aws.amazon.com/autoscaling/ec2/APIReference/API_UpdateAutoScalingGroup.html",
	// Only a certificate that is in use can't be deleted.
	"AWS::CertificateManager::Certificate": "https://docs.aws.amazon.com/acm/latest/APIReference/API_DeleteCertificate.html",
	// An update needs only the current ETag. The provider's delete waits by itself.
	"AWS::CloudFront::Distribution": "https://docs.aws.amazon.com/cloudfront/latest/APIReference/API_UpdateDistribution.html",
	// The newest deployment becomes the primary one, and replaces the tasks of the others.
	"AWS::ECS::Service": "https://docs.aws.amazon.com/AmazonECS/latest/APIReference/API_Deployment.html",
	// Only another concurrency is rejected during an allocation, and the provider waits for that by itself.
	"AWS::Lambda::Alias": "https://github.com/hashicorp/terraform-provider-aws/pull/48116",
	// The calls depend on the status of the proxy, and not on the health of its targets.
	"AWS::RDS::DBProxyTargetGroup": "https://docs.aws.amazon.com/AmazonRDS/latest/APIReference/API_DeregisterDBProxyTargets.html",
}

// WritableWhileUnstable reports whether the service's own API is known to accept writes to a resource that is not stable.
func WritableWhileUnstable(typeName string) bool { return writableWhileUnstable[typeName] != "" }
