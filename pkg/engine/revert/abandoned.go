package revert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
)

// abandoned describes the resources with data that the revert of a stack takes out of use. Nobody sees the plan of a rollout's revert
// unless it asks, so it has to name them. switches are those that the reverted deploy has created in the place of another one, which the
// revert uses again. earlier are those that the deploy has not created.
func (one *selected) abandoned(match Match) (earlier, switches []string) {
	if len(match.Wanted) == 0 {
		return nil, nil
	}

	for name, rec := range one.family {
		for logicalID, r := range rec.Resources {
			id := restore.ID(r)
			if !diff.Stateful(r) || restore.MayStartEmpty(r.ResourceType) || match.Wants(one.StackRef, id) {
				continue
			}

			at := AddressIn(one.StackRef, name, logicalID)
			successor := cmp.Or(match.Wanted[at], strings.Join(match.Absent[resourcetype.Canonical(r.ResourceType)], " or "))
			clause := fmt.Sprintf("%s leaves %s, which is in use, for %s", at, id, successor)
			if successor == "" {
				clause = fmt.Sprintf("%s stops using %s, and the earlier version has no resource in its place", at, id)
			}

			if !one.isOfNewestDeploy(id) {
				earlier = append(earlier, clause)
			} else if successor != "" {
				switches = append(switches, clause)
			}
		}
	}

	slices.Sort(earlier)
	slices.Sort(switches)
	return earlier, switches
}

// isOfNewestDeploy reports whether the stack has got a resource by its newest deploy, or since the version before that.
func (one *selected) isOfNewestDeploy(id string) bool {
	key := map[resourceKey]bool{keyOf(one.StackRef, id): true}
	has := func(f *File) bool { return f.hasAny(one.StackRef, key) }
	if one.Partly != nil {
		return !slices.ContainsFunc(one.files, has)
	}

	newest := one.files[len(one.files)-1]
	return has(newest) && !slices.ContainsFunc(one.files[:len(one.files)-1], has)
}
