//go:build unix && !localonly

package e2e

import (
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestUpgradeFinishesAStoppedRun(t *testing.T) {
	var cases []standaloneCase
	for _, way := range []string{"killed", "cancelled"} {
		deploy := way + "-deploy"
		cleanup := way + "-cleanup"
		destroy := way + "-destroy"
		cases = append(cases,
			standaloneCase{"a " + way + " deploy is repeated", deploy, (*upgrade).stoppedDeployIsRepeated},
			standaloneCase{"a " + way + " deploy is rolled back", deploy, func(u *upgrade) { u.stoppedDeployIsRolledBack(deploy) }},
			standaloneCase{"a " + way + " cleanup is repeated", cleanup, func(u *upgrade) { u.stoppedCleanupIsRepeated(cleanup) }},
			standaloneCase{"a " + way + " destroy is repeated", destroy, (*upgrade).stoppedDestroyIsRepeated},
		)
	}
	runStandaloneCases(t, cases)
}

// stoppedDeployIsRepeated finishes a deploy that has replaced the tables of a stack and of its nested stack, and has deleted nothing.
func (u *upgrade) stoppedDeployIsRepeated() {
	u.run("deploy --app . --yes --force-stateful-recreation")

	u.wantTables("orderId", "orderId")
	u.wantLiveCount("AWS::RDS::DBInstance", 1)
	u.wantNothingUnfinished()
	u.change("deploy --app .", runlog.Counts{Unchanged: 3})
}

func (u *upgrade) stoppedDeployIsRolledBack(stack string) {
	u.run("rollback " + stack + " --yes")

	u.wantTables("id", "id", "removed")
	u.wantLiveCount("AWS::RDS::DBInstance", 0)
	u.wantNothingUnfinished()
}

// stoppedCleanupIsRepeated finishes a deploy that has deleted one table, and not yet the nested stack with another.
func (u *upgrade) stoppedCleanupIsRepeated(stack string) {
	u.wantTables("last")
	u.refused("rollback "+stack+" --yes", "deleted")

	u.run("deploy --app . --yes --allow-change stateful=**")

	u.wantTables()
	u.wantLiveCount("AWS::RDS::DBInstance", 0)
	u.wantNothingUnfinished()
}

// stoppedDestroyIsRepeated finishes a destroy that has released a key before the retained table that needs it.
func (u *upgrade) stoppedDestroyIsRepeated() {
	u.run("destroy --app . --yes --delete-retained=false")

	u.wantTables("id")
	u.wantLiveCount("AWS::KMS::Key", 1)
	u.wantLiveCount("AWS::RDS::DBInstance", 0)
	u.wantNothingUnfinished()
	u.withStores(func(states *state.Store, _ runlog.Store) {
		stacks, err := states.List(u.Context())
		u.check(err)
		if len(stacks) > 0 {
			u.Errorf("the stacks %v are left", stacks)
		}
	})
}

// wantTables checks the live tables by the sorted names of their partition keys.
func (u *upgrade) wantTables(want ...string) {
	u.Helper()
	var got []string
	for _, table := range u.liveOfType("AWS::DynamoDB::Table") {
		key := table.Properties["KeySchema"].([]any)[0].(map[string]any)
		got = append(got, key["AttributeName"].(string))
	}

	slices.Sort(got)
	if !slices.Equal(got, want) {
		u.Errorf("the tables have the keys %q, want %q", got, want)
	}
}

// wantNothingUnfinished checks that no run is open, and that no stack has a lock or a rollback journal.
func (u *upgrade) wantNothingUnfinished() {
	u.Helper()
	u.withStores(func(states *state.Store, log runlog.Store) {
		open, err := log.ListRuns(u.Context(), runlog.Filter{Open: true})
		u.check(err)
		if len(open) > 0 {
			u.Errorf("the runs %+v are open", open)
		}

		objects, err := states.Objects.List(u.Context(), "", objectstore.Bounds{})
		u.check(err)
		for _, o := range objects {
			if name := path.Base(o.Key); name == "lock.json" || name == "rollback-journal.json" || strings.Contains(o.Key, "/queue/") {
				u.Errorf("%s is left", o.Key)
			}
		}
	})
}
