package run_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// The revert of A conflicts with Holder, in a way that no table knows. A uses Used until it is reverted.
func TestARevertWithAConflictIsTriedAgainAfterTheDeletes(t *testing.T) {
	for name, c := range map[string]struct {
		holder, want string
	}{
		"a delete ends the conflict": {"Holder", "conflict A, delete Holder, revert A, delete Used"},
		"the conflict remains":       {"Nobody", "conflict A, delete Holder, conflict A"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			var mu sync.Mutex
			var steps []string
			w.cloud.around = func(_ context.Context, _ string, req provider.Request, do try) (provider.Progress, error) {
				mu.Lock()
				defer mu.Unlock()
				switch {
				case !req.Undoing:
				case req.LogicalID != "A":
					steps = append(steps, "delete "+req.LogicalID)
				case slices.Contains(steps, "delete "+c.holder):
					steps = append(steps, "revert A")
				default:
					steps = append(steps, "conflict A")
					return provider.Progress{}, &provider.Error{Kind: provider.KindAlreadyExists, Code: "Taken"}
				}
				return do()
			}
			w.succeeded(w.deploy(resources(object{"A": topic(object{"DisplayName": "one"})})))
			w.failed(w.deploy(resources(object{
				"Used": topic(nil), "Holder": topic(nil), "A": topic(object{"DisplayName": ref("Used")}),
				"Bad": object{"Type": "AWS::SQS::Queue", "DependsOn": []any{"A", "Holder"}},
			})))
			equal(t, c.want, strings.Join(steps, ", "), "the steps are %s")
		})
	}
}
