package command

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/internal/feature/planpolicy"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/input"
	"github.com/slipway-cdk/slipway/pkg/limits"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// policyFiles are the files given with --policy.
type policyFiles []string

func (p *policyFiles) register(fs *pflag.FlagSet) {
	grouped(fs, groupRun, func(fs *pflag.FlagSet) {
		fs.StringArrayVar((*[]string)(p), "policy", nil, "refuse a plan that the CEL expression in `FILE` does not allow; may be repeated")
	})
}

// appendTo reads and validates the policy files, and appends them to list.
func (p *policyFiles) appendTo(ctx context.Context, list []plan.Policy) ([]plan.Policy, error) {
	for _, path := range *p {
		body, err := input.FileOrPipe(ctx, path, limits.Settings)
		if err == nil {
			body, err = input.Text(body)
		}
		if err != nil {
			return nil, diag.Diagnostics{{Severity: diag.Error, Summary: "the policy " + path + " can't be read", Detail: err.Error(), Next: "Give --policy a file with an expression in CEL."}}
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
