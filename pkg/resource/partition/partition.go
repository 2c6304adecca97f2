// Package partition normalizes the name of an AWS region, and maps it to its partition.
//
// The sources are https://docs.aws.amazon.com/whitepapers/latest/aws-fault-isolation-boundaries/partitions.html and the SDK's
// https://github.com/aws/aws-sdk-go-v2/blob/main/internal/endpoints/awsrulesfn/partitions.json.
package partition

import (
	"slices"
	"strings"
)

// Partition is a group of regions that has its own accounts, ARNs and domain.
type Partition struct {
	// Name is the second field of an ARN, such as "aws" or "aws-cn".
	Name string
	// URLSuffix is the domain of the service endpoints, such as "amazonaws.com".
	URLSuffix string
	// Console is the host of the AWS Management Console. It is empty where Slipway does not know it.
	Console string

	// regionPrefix is the prefix of all region names in the partition.
	regionPrefix string
}

// partitions ends with the commercial partition, whose empty prefix matches every region.
var partitions = [...]Partition{
	{"aws-cn", "amazonaws.com.cn", "console.amazonaws.cn", "cn-"},
	{"aws-us-gov", "amazonaws.com", "console.amazonaws-us-gov.com", "us-gov-"},
	{"aws-iso", "c2s.ic.gov", "", "us-iso-"},
	{"aws-iso-b", "sc2s.sgov.gov", "", "us-isob-"},
	{"aws-iso-e", "cloud.adc-e.uk", "", "eu-isoe-"},
	{"aws-iso-f", "csp.hci.ic.gov", "", "us-isof-"},
	{"aws-eusc", "amazonaws.eu", "", "eusc-"},
	{"aws", "amazonaws.com", "console.aws.amazon.com", ""},
}

// Region returns a region as AWS spells it, in lower case. Every region that a user has typed goes through it where it is read.
func Region(typed string) string { return strings.ToLower(strings.TrimSpace(typed)) }

// Of returns the partition of a region. It does not validate the region: any name without a known prefix is in "aws".
func Of(region string) Partition {
	return find(func(p Partition) bool { return strings.HasPrefix(region, p.regionPrefix) })
}

// IsOptIn reports whether an account has to enable a region before it can use it. That is true of every commercial region that was opened
// after March 20, 2019 (https://docs.aws.amazon.com/accounts/latest/reference/manage-acct-regions.html).
func IsOptIn(region string) bool {
	return Of(region).Name == "aws" && !slices.Contains([]string{
		"ap-northeast-1", "ap-northeast-2", "ap-northeast-3", "ap-south-1", "ap-southeast-1", "ap-southeast-2", "ca-central-1", "eu-central-1",
		"eu-north-1", "eu-west-1", "eu-west-2", "eu-west-3", "sa-east-1", "us-east-1", "us-east-2", "us-west-1", "us-west-2",
	}, region)
}

// Named returns the partition with the given name, or the zero Partition if there is none.
func Named(name string) Partition {
	return find(func(p Partition) bool { return p.Name == name })
}

func find(matches func(Partition) bool) Partition {
	for _, p := range partitions {
		if matches(p) {
			return p
		}
	}
	return Partition{}
}
