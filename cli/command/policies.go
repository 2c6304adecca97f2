package command

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planpolicy"
)

// appendPolicies reads and validates the policy files, and appends them to list.
func appendPolicies(ctx context.Context, list []plan.Policy, files []string) ([]plan.Policy, error) {
	for _, path := range files {
		body, err := input.FileOrPipe(ctx, path, limits.Settings)
		if err == nil {
			body, err = input.Text(body)
		}
		if err != nil {
			return nil, diag.Diagnostics{{
				Severity: diag.Error, Code: "file_unreadable", Summary: "the policy " + path + " can't be read", Detail: err.Error(),
				Next: "Give --policy a file with an expression in CEL.",
			}}
		}
		// Normalize line endings. In CEL, a lone carriage return does not end a comment, so the rest of the policy would be commented out.
		policy := plan.Policy{Name: filepath.Base(path), CEL: strings.NewReplacer("\r\n", "\r\n", "\r", "\n").Replace(string(body))}
		if err := planpolicy.Check(policy); err != nil {
			return nil, err
		}
		list = append(list, policy)
	}
	return list, nil
}
