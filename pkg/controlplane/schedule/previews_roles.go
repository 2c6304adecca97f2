package schedule

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// currentRole returns the role of a preview's stack, with the external ID and the source identity that the admission policy has for it now.
// A rule for previews of that stack takes precedence over the other rules. If no rule has the role any more, listed is false and the role
// is returned as it is stored.
func currentRole(policy admission.Policy, stack stackgroup.Entry) (role *acting.Role, listed bool) {
	if stack.Role == nil {
		return nil, false
	}
	role = &acting.Role{ARN: stack.Role.ARN, ExternalID: stack.Role.ExternalID}
	sourceIdentity := stack.Role.SourceIdentity != ""
	for _, rule := range policy.Rules {
		at := slices.IndexFunc(rule.Roles, func(r admission.Role) bool { return r.ARN == role.ARN })
		preferred := rule.Previews != nil && texts.MatchesAny(rule.Stacks, stack.Name)
		if at < 0 || (listed && !preferred) {
			continue
		}
		listed = true
		role.ExternalID = rule.Roles[at].ExternalID
		sourceIdentity = rule.Roles[at].SourceIdentity
		if preferred {
			break
		}
	}
	if sourceIdentity {
		role.SourceIdentity = run.Schedule
	}
	return role, listed
}

// dropExternalIDs removes the external IDs that release 0.4.0 copied into the index of groups, which execution roles can read. It keeps one
// whose role has left the admission policy, because the preview could not be destroyed without it.
func (p Previews) dropExternalIDs(ctx context.Context, all stackgroup.Groups) error {
	hasCopy := func(e stackgroup.Entry) bool { return e.Role != nil && e.Role.ExternalID != "" }
	if !slices.ContainsFunc(all.Sorted(), func(g stackgroup.Group) bool { return slices.ContainsFunc(g.Stacks, hasCopy) }) {
		return nil
	}
	policy, err := admission.ReadPolicy(ctx, p.Engine.Objects)
	if err != nil {
		return err
	}
	return p.index().Update(ctx, func(all stackgroup.Groups) error {
		for _, g := range all {
			for _, e := range g.Stacks {
				if _, listed := currentRole(policy, e); listed {
					e.Role.ExternalID = ""
				}
			}
		}
		return nil
	})
}
