package policyfile

import (
	"context"
	"slices"

	"github.com/tailscale/hujson"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
)

// resolvedARN matches the comment that Resolve leaves before an ID.
var resolvedARN = lazy.Regexp(`/\* (arn:\S+) \*/\s*$`)

// resolved is the ID that a stored policy has for an ARN.
type resolved struct{ arn, id string }

// Outdated warns of each role or user of a stored policy that was deleted or recreated since Resolve looked up its ID. It says nothing
// of a principal that can't be looked up, as without iam:GetRole.
func (d Directory) Outdated(ctx context.Context, body []byte) diag.Diagnostics {
	warnings, _ := parallel.Map(resolvedIn(body), func(p resolved) (diag.Diagnostics, error) {
		id, err := d.id(ctx, p.arn)
		switch {
		case awscall.Code(err) == "NoSuchEntity":
			return diag.Diagnostics{warning("principal_outdated", p.arn+" no longer exists", "the admission policy still has its ID "+p.id,
				"Remove it from the policy, and store that with ", diag.Slipway("policy put", "FILE"), ".")}, nil
		case err == nil && id != p.id:
			return diag.Diagnostics{warning("principal_outdated", p.arn+" was recreated, so its rules no longer apply to it",
				"the admission policy has its former ID "+p.id+", and its ID is now "+id,
				"Write the ARN in place of the former ID, and store the policy with ", diag.Slipway("policy put", "FILE"), ".")}, nil
		}
		return nil, nil
	})
	return slices.Concat(warnings...)
}

// resolvedIn returns the distinct principals whose IDs Resolve has written into a policy.
func resolvedIn(body []byte) (found []resolved) {
	root, err := input.Parse(body)
	if err != nil {
		return nil
	}

	for v := range root.All() {
		literal, _ := v.Value.(hujson.Literal)
		m := resolvedARN().FindSubmatch(v.BeforeExtra)
		if m == nil || literal.Kind() != '"' || isName(literal.String()) {
			continue
		}
		if p := (resolved{string(m[1]), literal.String()}); !slices.Contains(found, p) {
			found = append(found, p)
		}
	}
	return found
}

// writtenAs returns the ARN that Resolve has replaced with a principal's ID in a policy, or else the principal itself.
func writtenAs(body []byte, principal string) string {
	for _, p := range resolvedIn(body) {
		if p.id == principal {
			return p.arn
		}
	}
	return principal
}
