package provider

import (
	"slices"
	"strings"
)

// CodeHandOver is the code with which a direct provider declines an update that Cloud Control can take over. It has made no call.
const CodeHandOver = "NotUpdatableDirectly"

// SharesID reports whether the direct provider of a type and Cloud Control know a resource by the same physical id, so that each can
// go on with what the other has made.
func SharesID(typeName string) bool {
	service, name, _ := strings.Cut(strings.TrimPrefix(typeName, "AWS::"), "::")
	return slices.Contains(sharedIDs[service], name)
}

var sharedIDs = map[string][]string{
	"ApiGateway":             {"RestApi"},
	"Cognito":                {"IdentityPool", "UserPool", "UserPoolDomain"},
	"DynamoDB":               {"GlobalTable"},
	"Glue":                   {"Database"},
	"Kinesis":                {"Stream"},
	"KinesisFirehose":        {"DeliveryStream"},
	"AutoScaling":            {"AutoScalingGroup"},
	"CertificateManager":     {"Certificate"},
	"CloudFront":             {"Function"},
	"EC2":                    {"Instance", "Subnet", "Volume"},
	"ECS":                    {"TaskDefinition"},
	"EFS":                    {"FileSystem"},
	"ElastiCache":            {"CacheCluster", "ReplicationGroup"},
	"ElasticLoadBalancingV2": {"LoadBalancer", "TargetGroup"},
	"RDS":                    {"DBCluster", "DBInstance"},
	"Route53":                {"HostedZone"},
	"S3":                     {"Bucket"},
}
