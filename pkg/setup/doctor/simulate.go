package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

// simulated is the result of simulating the caller's policies.
type simulated struct {
	// denied are the actions that are not allowed.
	denied []string
	// depends lists the condition keys that affect the result but whose values are unknown here, such as the source IP address or the use of
	// MFA.
	depends []string
}

// simulate runs the IAM policy simulator on each statement's actions and resources. It sends one request per resource. A combined request
// would also test each action against the resources of other statements, and report those pairs as denied.
// https://docs.aws.amazon.com/IAM/latest/APIReference/API_SimulatePrincipalPolicy.html
func (x *checkRun) simulate(ctx context.Context, source string, needed []iampolicy.Statement) (simulated, error) {
	client := iam.NewFromConfig(x.Config)
	var out simulated
	for _, s := range needed {
		for _, resource := range s.Resource {
			pages := iam.NewSimulatePrincipalPolicyPaginator(client, &iam.SimulatePrincipalPolicyInput{
				PolicySourceArn: &source, ActionNames: s.Action, ResourceArns: []string{x.example(resource)}, ContextEntries: x.contextFor(s),
			})
			for pages.HasMorePages() {
				page, err := pages.NextPage(ctx)
				if err != nil {
					return simulated{}, fmt.Errorf("asking IAM: %w", err)
				}
				for _, r := range page.EvaluationResults {
					switch {
					case r.EvalDecision == types.PolicyEvaluationDecisionTypeAllowed:
					case r.EvalDecision == types.PolicyEvaluationDecisionTypeImplicitDeny && len(r.MissingContextValues) > 0:
						out.depends = append(out.depends, r.MissingContextValues...)
					default:
						out.denied = append(out.denied, aws.ToString(r.EvalActionName))
					}
				}
			}
		}
	}
	slices.Sort(out.denied)
	slices.Sort(out.depends)
	out.denied, out.depends = slices.Compact(out.denied), slices.Compact(out.depends)
	return out, nil
}

// contextFor returns condition keys and values that satisfy a statement's conditions, for IAM's policy simulator. A key that is used with
// ForAllValues or ForAnyValue gets a list of values.
func (x *checkRun) contextFor(s iampolicy.Statement) []types.ContextEntry {
	entries := []types.ContextEntry{
		{ContextKeyName: aws.String("aws:userid"), ContextKeyType: types.ContextKeyTypeEnumString, ContextKeyValues: []string{x.userID}},
		{ContextKeyName: aws.String("aws:SecureTransport"), ContextKeyType: types.ContextKeyTypeEnumBoolean, ContextKeyValues: []string{"true"}},
	}
	for operator, keys := range s.Condition {
		for key, values := range keys {
			entry := types.ContextEntry{ContextKeyName: aws.String(key), ContextKeyType: types.ContextKeyTypeEnumString}
			if strings.HasPrefix(operator, "ForAllValues:") || strings.HasPrefix(operator, "ForAnyValue:") {
				entry.ContextKeyType = types.ContextKeyTypeEnumStringList
			} else {
				values = values[:1]
			}
			for _, v := range values {
				entry.ContextKeyValues = append(entry.ContextKeyValues, x.example(v))
			}
			entries = append(entries, entry)
		}
	}
	return entries
}

// example turns a pattern, such as an ARN with wildcards, into a concrete value for IAM's policy simulator. It replaces "*" with the word
// "doctor", and ${aws:userid} with the caller's ID. The simulator would deny the pattern itself if the caller's policy is narrower than the
// pattern, or contains the literal ID.
func (x *checkRun) example(pattern string) string {
	return strings.ReplaceAll(strings.ReplaceAll(pattern, "${aws:userid}", x.userID), "*", "doctor")
}
