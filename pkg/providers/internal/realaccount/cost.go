//go:build emulators

package realaccount

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// expensive is a threshold in US dollars per hour. A resource type that costs this much or more is tested only if the user asks for it.
const expensive = 0.02

// hourly maps a type or service to the hourly cost of an idle resource in US dollars, at the size that the cases use. The figures are
// rough upper estimates that nobody has checked against a bill. A free resource is listed at a tenth of a cent to cover its API requests.
var hourly = map[string]float64{
	"ApiGateway": 0.001, "ApiGateway::Stage": 0.04, "ApiGatewayV2": 0.001, "AppSync": 0.001, "ApplicationAutoScaling": 0.001,
	"AutoScaling": 0.2, "CloudFormation": 0.001, "CloudFront": 0.001, "CloudWatch": 0.005, "CodeBuild": 0.001, "Cognito": 0.001,
	"DocDB": 0.3, "DynamoDB": 0.01, "ECR": 0.001, "ECS": 0.001, "ECS::Service": 0.1, "EFS": 0.1, "ElastiCache": 0.2,
	"EC2::EIP": 0.005, "EC2::FlowLog": 0.001, "EC2::Instance": 0.1, "EC2::InternetGateway": 0.001, "EC2::LaunchTemplate": 0.001,
	"EC2::NatGateway": 0.05, "EC2::NetworkAcl": 0.001, "EC2::NetworkAclEntry": 0.001, "EC2::Route": 0.001, "EC2::RouteTable": 0.001,
	"EC2::SecurityGroup": 0.001, "EC2::SecurityGroupEgress": 0.001, "EC2::SecurityGroupIngress": 0.001, "EC2::Subnet": 0.001,
	"EC2::SubnetRouteTableAssociation": 0.001, "EC2::VPC": 0.001, "EC2::VPCEndpoint": 0.02, "EC2::VPCGatewayAttachment": 0.001,
	"EC2::Volume": 0.1, "ElasticLoadBalancingV2": 0.001, "ElasticLoadBalancingV2::LoadBalancer": 0.04, "Events": 0.001, "Glue": 0.001,
	"IAM": 0.001, "KMS": 0.002, "Kinesis": 0.05, "KinesisFirehose": 0.001, "Lambda": 0.005, "Logs": 0.001, "RDS": 0.001,
	"RDS::DBCluster": 0.3, "RDS::DBInstance": 0.3, "Route53": 0.001, "S3": 0.001, "SNS": 0.001, "SQS": 0.001, "SSM": 0.001,
	"Pipes": 0.001, "Scheduler": 0.001, "SecretsManager": 0.002, "StepFunctions": 0.001, "WAFv2": 0.015,
}

// price returns a type's hourly price. A type that is missing from the table counts as expensive.
func price(typeName string) float64 {
	name := strings.TrimPrefix(typeName, "AWS::")
	service, _, _ := strings.Cut(name, "::")
	return cmp.Or(hourly[name], hourly[service], 1)
}

// cost estimates what the cases cost in US dollars. It assumes that each resource is billed for a whole hour.
func cost(cases []Case) float64 {
	sum := 0.0
	for _, c := range cases {
		for _, typeName := range c.Types {
			sum += price(typeName) * float64(c.Rounds)
		}
	}
	return max(sum, 0.01)
}

// never maps each type that can't be tested in a real account to the reason why.
var never = map[string]string{
	"AWS::ApiGateway::Account":             "it would overwrite a setting of the whole region",
	"AWS::CertificateManager::Certificate": "a certificate is issued only for a domain that the account controls",
}

// choose splits the cases that match the filter into those to run and those to skip. Each skipped case comes with a reason.
func choose(cases []Case, only *regexp.Regexp, withExpensive bool) (chosen []Case, leftOut []string) {
	for _, c := range cases {
		if !only.MatchString(c.Name) {
			continue
		}
		why := c.LeftOut
		for _, typeName := range c.Types {
			why = cmp.Or(why, never[typeName])
		}
		if i := slices.IndexFunc(c.Types, func(t string) bool { return price(t) >= expensive }); i >= 0 && !withExpensive {
			why = cmp.Or(why, c.Types[i]+" is expensive, and runs only with EXPENSIVE=1")
		}
		if why == "" {
			chosen = append(chosen, c)
		} else {
			leftOut = append(leftOut, c.Name+": "+why)
		}
	}
	return chosen, leftOut
}
