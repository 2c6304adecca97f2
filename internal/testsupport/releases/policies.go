package releases

import (
	"bytes"
	"embed"
	"fmt"
	"slices"
	"text/template"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

// policies has the IAM policies that users have copied from the last release.
//
//go:embed policies
var policies embed.FS

// CallerPolicy returns the policy that the last release gives to the callers of a control plane. It lacks the statements for what the scope lacks.
func CallerPolicy(scope descriptor.CallerScope) (iampolicy.Document, error) {
	source, err := template.ParseFS(policies, "policies/caller.json")
	if err != nil {
		return iampolicy.Document{}, fmt.Errorf("reading the released caller policy: %w", err)
	}
	var text bytes.Buffer
	if err := source.Execute(&text, scope); err != nil {
		return iampolicy.Document{}, fmt.Errorf("filling in the released caller policy: %w", err)
	}

	policy, err := iampolicy.Parse(text.Bytes())
	policy.Statement = slices.DeleteFunc(policy.Statement, func(s iampolicy.Statement) bool { return slices.Contains(s.Resource, "") })
	return policy, err
}
