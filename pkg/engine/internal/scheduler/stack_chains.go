package scheduler

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// A chain is a sequence of creates or deletes of which each waits only for the one before it. The provisioner of the first one continues
// with the others, so that they don't cost a wave each. Whatever needs a decision, a secret or a delay is left to the next turn.

// A wave has at most maxChain links for each operation, and maxLinks in all. Links that are not reached are prepared again by the next turn.
const (
	maxChain = 25
	maxLinks = 200
)

// chain adds the chains that follow a wave's operations to the turn, and returns the operations in them. failed is true if an operation of
// the run has failed.
func (s *StackTurn) chain(ctx context.Context, heads []string, failed bool) (links []string) {
	if s.Stop != nil || s.Undo != nil || s.File.Replay != nil || len(s.Decision.Paces) > 0 || failed {
		return nil
	}
	f := s.File.Facts
	s.chains, s.scope = map[string][]runstore.Link{}, runstore.LinkScope{
		Parameters: f.Parameters, Conditions: f.Conditions, Pseudo: f.Pseudo, Imports: f.Imports, StackOutputs: f.StackOutputs, Zones: f.Zones,
		Types: f.Types, StackTags: s.File.StackTags, Resources: map[string]intrinsic.Resource{},
	}
	states := s.OpStates()
	for _, head := range heads {
		links = append(links, s.order.Chain(head, states, min(maxChain, maxLinks-len(links)), func(before, planned plan.Operation) bool {
			link, ok := s.link(ctx, head, before, planned)
			if ok {
				s.chains[head] = append(s.chains[head], link)
			}
			delete(s.policies, planned.ID) // it was computed before the operation's dependencies had ended
			return ok
		})...)
	}
	for _, id := range links {
		delete(s.policies, id)
	}
	return links
}

// link prepares an operation that follows another one in the chain of head. It returns false if the operation needs a turn of its own. That is also
// the answer to any error, which that turn then reports.
func (s *StackTurn) link(ctx context.Context, head string, before, planned plan.Operation) (link runstore.Link, ok bool) {
	if resourcetype.IsStack(before.Type) || resourcetype.IsStack(planned.Type) || before.Role().Old || planned.Role().Old {
		return link, false
	}
	switch current := s.before(planned); {
	case planned.Action == plan.ActionDelete && planned.Phase == plan.PhaseCleanup:
		ok = current != nil && !physical.Empties(current) && !s.stillOwned(planned, current) && !nested.DestroysInRollback(s.Request) &&
			!s.concernsKeys(current)
	case planned.Action == plan.ActionCreate && current == nil:
		ok = !planned.RunsCode() && !sharesSlots(planned.Type) && !s.changesAttributes(before) && s.export(planned, &link)
	}
	if !ok || s.writesSetting(planned.ID) {
		return link, false
	}
	in, err := s.resolve(ctx, planned, true)
	if err != nil || in.Signals != nil || !s.admitToCloudControl(head, in) || !s.claimParent(head, in.Parent()) {
		return link, false
	}
	in.Properties = nil
	in.SharedLinks = s.sharedLinks(planned, in)
	link.Op = planned.ID
	link.Input, err = format.Marshal(in)
	return link, err == nil
}

// export puts the properties of a create into its link, and the values that they refer to into the wave's scope. It returns false if a
// provisioner could resolve them to anything other than a turn would.
func (s *StackTurn) export(planned plan.Operation, link *runstore.Link) bool {
	res := s.tmpl.Resources[planned.LogicalID]
	if res == nil || res.CreationPolicy != nil {
		return false
	}
	text, err := format.Marshal(res.Properties)
	uses := func(name string) bool { return bytes.Contains(text, []byte(name)) }
	// A stored expression loses the order of its keys, and a VPC's IPv6 blocks come from other resources of the template.
	if err != nil || uses("Fn::ToJsonString") || uses("Ipv6CidrBlocks") {
		return false
	}
	read := map[string]intrinsic.Resource{}
	for _, id := range s.File.Dependencies[planned.LogicalID] {
		if r, exists := s.resources()[id]; exists {
			if intrinsic.HasUnknown([]any{r.Properties, r.Attributes, r.Observed}) != nil {
				return false // it has secrets
			}
			read[id] = r
		}
	}
	maps.Copy(s.scope.Resources, read)
	link.Properties = res.Properties
	if uses("Fn::FindInMap") {
		s.scope.Mappings = s.tmpl.Mappings
	}
	return true
}

// changesAttributes reports whether a turn has to read attributes again after an operation. See refreshAttributes.
func (s *StackTurn) changesAttributes(planned plan.Operation) bool {
	return slices.ContainsFunc(s.File.Dependencies[planned.LogicalID], func(id string) bool {
		res := s.tmpl.Resources[id]
		return res != nil && len(resourcetype.Of(res.Type).AttributesChangedBy[planned.Type]) > 0
	})
}

// sharesSlots reports whether the create of a type depends on the other owners of its slots. See joinSlot and sharedLinks.
func sharesSlots(typeName string) bool {
	return resourcetype.OnlyLinks(typeName) || slices.ContainsFunc(resourcetype.Of(typeName).Slots, func(sl resourcetype.Slot) bool { return sl.Shared })
}
