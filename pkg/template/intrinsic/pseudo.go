package intrinsic

import (
	"fmt"

	"github.com/google/uuid"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

var regionName = lazy.Regexp(`^[a-z]{2,4}(-[a-z]+)+-\d+$`)

// findPartition returns the zero Partition if region is not a valid region name.
func findPartition(region string) partition.Partition {
	if !regionName().MatchString(region) {
		return partition.Partition{}
	}
	return partition.Of(region)
}

// PartitionOf is the partition of a region ("aws", "aws-cn"), or "" when it is not the name of a region.
func PartitionOf(region string) string { return findPartition(region).Name }

// URLSuffixOf is the domain of a region's services ("amazonaws.com"), or "" when it is not a region's name.
func URLSuffixOf(region string) string { return findPartition(region).URLSuffix }

// PseudoFor returns the pseudo parameters of a stack. StackID ends in a UUID that is derived from the account, region and name, so it is
// stable across deploys. Some templates use the UUID, or the part after its fourth "-", as a unique suffix.
//
// cdkd, the tool whose state format Slipway shares, ends its stack IDs in "cdkd" instead, which breaks those templates
// (docs/maintainers/state-format.md#names). WithRecordedStackID keeps cdkd's ID for stacks that already use it.
func PseudoFor(account, region, stack string) Pseudo {
	p := Pseudo{AccountID: account, Region: region, Partition: PartitionOf(region), URLSuffix: URLSuffixOf(region), StackName: stack}
	prefix := p.stackIDPrefix()
	p.StackID = prefix + uuid.NewSHA1(uuid.NameSpaceURL, []byte(prefix)).String()
	return p
}

func (p Pseudo) stackIDPrefix() string {
	return fmt.Sprintf("arn:%s:cloudformation:%s:%s:stack/%s/", p.Partition, p.Region, p.AccountID, p.StackName)
}

// WithRecordedStackID returns p with the AWS::StackId that the deployed stack already uses. The tool cdkd, whose state format Slipway
// shares, ends its stack IDs in "cdkd". If any of the given stored properties or outputs contains such an ID, the result uses that ID.
// Resource names that are derived from the ID then don't change.
func (p Pseudo) WithRecordedStackID(recorded ...any) Pseudo {
	id := p.stackIDPrefix() + "cdkd"
	for _, v := range recorded {
		if jsonvalue.Contains(v, id) {
			p.StackID = id
			break
		}
	}
	return p
}

// Value returns a pseudo parameter by its name. AWS::NoValue gives NoValue
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/pseudo-parameter-reference.html).
func (p Pseudo) Value(name string) (any, bool) {
	switch name {
	case "AWS::AccountId":
		return p.AccountID, true
	case "AWS::NotificationARNs":
		return collections.AnyList(p.NotificationARNs), true
	case "AWS::NoValue":
		return NoValue{}, true
	case "AWS::Partition":
		return p.Partition, true
	case "AWS::Region":
		return p.Region, true
	case "AWS::StackId":
		return p.StackID, true
	case "AWS::StackName":
		return p.StackName, true
	case "AWS::URLSuffix":
		return p.URLSuffix, true
	}
	return nil, false
}
