package planner

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/claims"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// claims returns what a stack's own run has to claim before its first operation. A rollback claims no exports, because the failed deploy
// still has those claims.
func (p *Stack) claims(req request.Request) []claims.Claim {
	var list []claims.Claim
	if p.slots.initial != nil {
		list = append(p.slots.initial.claims(), p.slots.initial.settingClaims()...)
	}
	if req.Command == runlog.CommandRollback {
		return list
	}
	export := func(name string, mode claims.Mode) {
		if !crossstack.IsWeak(name) { // A claim makes another run fail, and a weak reference never does that.
			list = append(list, claims.Export(p.View.Region, name, mode))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.Outputs.Exports)) {
		if _, had := p.exported[name]; !had {
			export(name, claims.Own)
		}
	}
	for _, c := range p.Outputs.Changes {
		if _, had := p.exported[c.Name]; had && !c.Unknown {
			export(c.Name, claims.Change)
		}
	}
	if req.Command == runlog.CommandDestroy {
		for _, name := range slices.Sorted(maps.Keys(p.exported)) {
			export(name, claims.Change)
		}
	}
	if req.Stacks[0].Passed == nil { // The outermost stack claims these for its whole family.
		for _, e := range req.Forecast.Exports {
			if e.Changing || e.Dropped || len(e.Deletions) > 0 {
				export(e.Name, claims.Change)
			}
		}
	}
	for _, v := range p.file.Facts.FromStacks().Values {
		if !v.In(p.imported) {
			export(v.Name, claims.Use)
		}
	}
	return list
}

// claims returns the claims on the slots that the plan fills or empties. No other stack can refer to a target that does not exist yet.
func (s *stackSlots) claims() []claims.Claim {
	var list []claims.Claim
	for _, h := range s.holdings {
		if !s.concernsOthers(h) {
			continue
		}
		c := claims.Claim{Key: "slot/" + h.Key, Mode: claims.Change, Subject: "the " + h.slot.String(), LogicalID: h.LogicalID}
		switch {
		case h.arrives() && h.slot.Shared:
			c.Mode = claims.Share
		case h.arrives():
			c.Mode = claims.Own
		}
		list = append(list, c)
	}
	return list
}

// settingClaims returns the claims on the shared settings that the plan's requests to handlers write. They only keep other commands from
// writing at the same time, so a failed run does not need them.
func (s *stackSlots) settingClaims() (list []claims.Claim) {
	for _, id := range slices.Sorted(maps.Keys(s.changes)) {
		c := s.changes[id]
		properties := s.propertiesSent(c)
		setting, shared := resourcetype.SharedSettingOf(c.Type, properties)
		if target := resourcetype.SharedSettingTarget(properties); shared && target != "" && sendsRequest(c) {
			list = append(list, claims.Claim{
				Key: "setting/" + runstore.Digest(setting.Name, target)[:32], Mode: claims.Share, Subject: setting.Name + " (" + target + ")", LogicalID: id,
			})
		}
	}
	return list
}
