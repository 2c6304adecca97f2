package rehearsal

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// inlineLimit is IAM's limit for the inline policies of a role, in characters without white space.
const inlineLimit = 10_240

// Policy returns the IAM policy that a role needs to create, update and delete the stacks in plans. It also returns warnings if the policy
// may lack permissions or may be too large. ofMode is what the role needs for Slipway itself.
func Policy(plans []plan.StackView, ofMode ...plan.Need) (iampolicy.Document, diag.Diagnostics) {
	var warnings diag.Diagnostics
	for _, v := range plans {
		if why := planrisk.Undecided(v); why != "" {
			warnings = append(warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: "policy_incomplete", Stack: v.Stack,
				Summary: "the policy lacks the resources of this stack", Detail: why,
			})
		}
	}
	policy := merge(plans, ofMode, func(_, resource string) string { return resource })
	if size(policy) <= inlineLimit {
		return policy, warnings
	}
	policy = merge(plans, ofMode, widened)
	d := diag.Diagnostic{
		Severity: diag.Warning, Code: "policy_broad", Summary: "the policy allows all names that begin with a stack's name",
		Detail: fmt.Sprintf("a policy that names each resource would exceed IAM's limit of %d characters", inlineLimit),
	}
	if size(policy) > inlineLimit {
		d.Next = "It is still too large. Divide its statements among several managed policies."
	}
	return policy, append(warnings, d)
}

func size(policy iampolicy.Document) int {
	text, _ := json.Marshal(policy) // Marshaling strings can't fail.
	return len(text)
}

// widened generalizes an ARN pattern for one generated resource name so that it matches all generated names in the stack. For example,
// "MyStack-Queue-*" becomes "MyStack-*".
func widened(stack, resource string) string {
	parts := strings.SplitN(resource, ":", 6)
	if len(parts) < 6 {
		return resource
	}
	prefix := state.OutermostStack(stack) + "-"
	if at := regexp.MustCompile(`(?i)(^|[:/])` + regexp.QuoteMeta(prefix) + `([A-Za-z0-9-]*\*)`).FindStringSubmatchIndex(parts[5]); at != nil {
		parts[5] = parts[5][:at[4]] + "*"
	}
	return strings.Join(parts, ":")
}

// merge builds one policy from the permissions that the plans need. Actions that apply to exactly the same resources share a statement.
func merge(plans []plan.StackView, ofMode []plan.Need, pattern func(stack, resource string) string) iampolicy.Document {
	resources := map[string][]string{}
	for _, v := range plans {
		for _, n := range slices.Concat(storageProbe(v), registration(v), ofMode, v.Outline.Needs) {
			patterns := collections.Map(n.Resources, func(resource string) string { return pattern(v.Stack, resource) })
			for _, action := range n.Actions {
				resources[action] = append(resources[action], patterns...)
			}
		}
	}
	var statements []iampolicy.Statement
	at := map[string]int{}
	for _, action := range slices.Sorted(maps.Keys(resources)) {
		on := widest(resources[action])
		key := strings.Join(on, "\n")
		if _, known := at[key]; !known {
			at[key] = len(statements)
			statements = append(statements, iampolicy.Allow("", nil, on...))
		}
		statements[at[key]].Action = append(statements[at[key]].Action, action)
	}
	return iampolicy.New(statements...)
}

// storageProbe returns the s3:ListBucket permission that a deploy needs to check whether Slipway's own asset bucket (as opposed to the CDK
// bootstrap bucket) exists in the account. It returns nil if the stack publishes no assets.
func storageProbe(v plan.StackView) []plan.Need {
	publishes := func(n plan.Need) bool {
		return n.LogicalID == "" && (slices.Contains(n.Actions, "s3:PutObject") || slices.Contains(n.Actions, "ecr:PutImage"))
	}
	if !slices.ContainsFunc(v.Outline.Needs, publishes) {
		return nil
	}
	buckets := "arn:" + intrinsic.PartitionOf(v.Region) + ":s3:::"
	return []plan.Need{{
		Actions:   []string{"s3:ListBucket"},
		Resources: []string{buckets + assetstore.OwnNames(v.Account, v.Region).Bucket, buckets + assetstore.OnboardedNames(v.Account, v.Region).Bucket},
	}}
}

// registration returns the permission to register the state bucket, if the stack pushes images to Slipway's own repository. The permission
// to publish files already includes it.
func registration(v plan.StackView) []plan.Need {
	own := assetstore.OwnNames(v.Account, v.Region)
	isOwn := func(arn string) bool { return strings.HasSuffix(arn, ":repository/"+own.Repository) }
	pushes := func(n plan.Need) bool {
		return n.LogicalID == "" && slices.Contains(n.Actions, "ecr:PutImage") && slices.ContainsFunc(n.Resources, isOwn)
	}
	if !slices.ContainsFunc(v.Outline.Needs, pushes) {
		return nil
	}
	objects := "arn:" + intrinsic.PartitionOf(v.Region) + ":s3:::" + own.Bucket + "/" + layout.Registration.Prefix() + "*"
	return []plan.Need{{Actions: []string{"s3:PutObject"}, Resources: []string{objects}}}
}

// widest sorts ARN patterns and drops the redundant ones. For example, "MyStack-Queue-*" is dropped if the list also has "MyStack-*".
func widest(patterns []string) []string {
	all := collections.Set(patterns)
	return slices.DeleteFunc(collections.SortUnique(patterns), func(p string) bool {
		for end := range len(p) + 1 {
			if wider := p[:end] + "*"; wider != p && all[wider] && !strings.HasSuffix(p[:end], "*") {
				return true
			}
		}
		return false
	})
}
