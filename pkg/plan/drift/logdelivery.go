package drift

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Log delivery adds statements to the policy of a bucket that gets logs, such as those of a flow log. They are not drift.
// https://docs.aws.amazon.com/AmazonCloudWatch/latest/logs/AWS-logs-infrastructure-S3.html
const (
	deliveryPrefix  = "AWSLogDelivery"
	deliveryService = "delivery.logs.amazonaws.com"
	policyDocument  = "PolicyDocument"
)

// deliveryStatements returns the statements that log delivery has added to a bucket's policy since its baseline was read, and the others.
func (s Subject) deliveryStatements(live map[string]any) (added, others []any) {
	if !resourcetype.IsBucketPolicy(s.ResourceType) {
		return nil, nil
	}

	known := slices.Concat(statementsIn(s.ObservedProperties), statementsIn(s.Declared()))
	for _, statement := range statementsIn(live) {
		hasSameID := func(other map[string]any) bool { return other["Sid"] == statement["Sid"] }
		if grantsDelivery(statement, s.PhysicalID) && !slices.ContainsFunc(known, hasSameID) {
			added = append(added, statement)
		} else {
			others = append(others, statement)
		}
	}
	return added, others
}

func policyIn(properties map[string]any) map[string]any {
	policy, _ := document(properties[policyDocument]).(map[string]any)
	return policy
}

func statementsIn(properties map[string]any) []map[string]any {
	return jsonvalue.Objects(jsonvalue.Items(policyIn(properties)["Statement"]))
}

// grantsDelivery reports whether a statement has the form in which log delivery gives itself access to a bucket.
func grantsDelivery(statement map[string]any, bucket string) bool {
	id, _ := statement["Sid"].(string)
	onlyDelivery := jsonvalue.Equal(statement["Principal"], map[string]any{"Service": deliveryService})
	if !strings.HasPrefix(id, deliveryPrefix) || statement["Effect"] != "Allow" || !onlyDelivery || statement["Action"] == nil {
		return false
	}

	isOtherAction := func(action string) bool {
		return action != "s3:PutObject" && action != "s3:GetBucketAcl" && action != "s3:ListBucket"
	}
	isElsewhere := func(arn string) bool { return !strings.Contains(arn+"/", ":s3:::"+bucket+"/") }
	return !slices.ContainsFunc(jsonvalue.Texts(statement["Action"]), isOtherAction) &&
		!slices.ContainsFunc(jsonvalue.Texts(statement["Resource"]), isElsewhere)
}

// withoutLogDelivery returns the live properties without what log delivery has added.
func (s Subject) withoutLogDelivery(live map[string]any) map[string]any {
	added, others := s.deliveryStatements(live)
	if len(added) == 0 {
		return live
	}

	policy := collections.Merge(policyIn(live), map[string]any{"Statement": others})
	if id, _ := policy["Id"].(string); strings.HasPrefix(id, deliveryPrefix) && policyIn(s.ObservedProperties)["Id"] == nil {
		delete(policy, "Id")
	}
	return collections.Merge(live, map[string]any{policyDocument: policy})
}

// keepingLogDelivery returns the properties to which a revert returns, with the statements that log delivery has added.
func (s Subject) keepingLogDelivery(desired, live map[string]any) map[string]any {
	added, _ := s.deliveryStatements(live)
	policy := policyIn(desired)
	if len(added) == 0 || policy == nil {
		return desired
	}

	policy = collections.Merge(policy, map[string]any{"Statement": slices.Concat(jsonvalue.Items(policy["Statement"]), added)})
	return collections.Merge(desired, map[string]any{policyDocument: policy})
}
