package versions

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
)

// WithData returns the sorted restore.ID of each resource whose data an app would miss.
func WithData(f revert.Family) (ids []string) {
	for _, rec := range f {
		for _, r := range rec.Resources {
			if diff.Stateful(r) && !restore.MayStartEmpty(r.ResourceType) {
				ids = append(ids, restore.ID(r))
			}
		}
	}
	return collections.SortUnique(ids)
}

func (v Version) resources() map[string]bool {
	ids := map[string]bool{}
	for _, snapshot := range v.Stacks {
		for _, id := range snapshot.IDs {
			ids[id] = true
		}
	}
	return ids
}

// abandoned describes the resources with data that a revert takes out of use. earlier are those that were in use before the reverted
// rollout. replacements are those that the rollout has brought in the place of another one, which the revert uses again.
func (s Current) abandoned(match revert.Match) (earlier, replacements []string) {
	if len(s.Record.Versions) == 0 || len(match.Wanted) == 0 {
		return nil, nil
	}
	latest := s.Record.Versions[0]
	own := latest.resources()
	older := collections.Set(latest.Found)
	for _, v := range s.Record.Versions[1:] {
		maps.Copy(older, v.resources())
	}
	withData := collections.Set(WithData(s.Family))
	for name, rec := range s.Family {
		for logicalID, r := range rec.Resources {
			id := restore.ID(r)
			brought := !older[id] && (own[id] || len(own) == 0)
			at := revert.AddressIn(s.Record.Stack, name, logicalID)
			if !withData[id] || match.Wants(s.Record.Stack, id) {
				continue
			}
			successor := cmp.Or(match.Wanted[at], strings.Join(match.Absent[resourcetype.Canonical(r.ResourceType)], " or "))
			reason := fmt.Sprintf("%s leaves %s, which is in use, for %s", at, id, successor)
			if successor == "" {
				reason = fmt.Sprintf("%s stops using %s, and the earlier version has no resource in its place", at, id)
			}
			if !brought {
				earlier = append(earlier, reason)
			} else if successor != "" {
				replacements = append(replacements, reason)
			}
		}
	}
	slices.Sort(earlier)
	slices.Sort(replacements)
	return earlier, replacements
}
