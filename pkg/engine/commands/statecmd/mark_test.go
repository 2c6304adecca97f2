package statecmd_test

import (
	"encoding/json"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnEditOfANestedStackMarksItsOutermostStack(t *testing.T) {
	for name, c := range map[string]struct {
		dryRun bool
		want   deployed.Mark
	}{
		"a removal": {want: deployed.ChangedSince},
		"a dry run": {dryRun: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			web := addrs.StateAddress{StackRef: addrs.StackRef{Account: "1", Region: region, Name: "Web"}}
			records := deployed.Store{States: stackstate.New(w.engine.States, w.engine.Log)}
			etag, err := records.States.Of(web).ETag(t.Context())
			w.must(err)
			w.must(records.Write(t.Context(), runlog.Header{
				Command: runlog.CommandDeploy, Result: runlog.ResultSucceeded, Stack: web.StackRef, StateETag: etag, Provenance: &runlog.Provenance{Commit: "c1"},
			}))
			input, err := json.Marshal(tasks.RemoveInput{Stack: "Web~Kid", LogicalIDs: []string{"Queue"}})
			w.must(err)

			w.must(w.carry(w.submit(tasks.StateRemove, request.Task{Input: input, DryRun: c.dryRun}, 0)))

			described, err := records.Read(t.Context(), web)
			w.must(err)
			if described.Mark != c.want {
				t.Errorf("the mark is %q, want %q", described.Mark, c.want)
			}
			if has := described.Has(); has == nil || has.Commit != "c1" {
				t.Errorf("the stack has %+v, want the commit c1", has)
			}
		})
	}
}
