package durable

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestARepeatedAttemptReportsOnlyItsNewWarnings(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		var deploy job
		deploy.work.Command = runlog.CommandDeploy
		j := &replayLog{}
		stored := []byte(`{}`)
		for attempt, warnings := range [][]string{{"first", "both"}, {"both", "second"}} {
			h := runlog.Header{RunID: fmt.Sprint("run-", attempt), Result: runlog.ResultFailed}
			for i, message := range warnings {
				e := runlog.Event{RunID: h.RunID, ID: fmt.Sprint(i), Time: time.Now(), Type: runlog.Warned, Message: message}
				w.must(w.engine.Runs.Log.Append(t.Context(), e))
			}
			// Each attempt finishes in a new turn (invocation) of the rollout, which has only the data stored in the replay log.
			var p jobRecord
			w.must(format.Unmarshal(stored, &p))
			now := &turn{Engine: w.engine, order: w.order, j: j}
			w.must(now.recordResult(t.Context(), deploy, &p, h))
			var err error
			stored, err = json.Marshal(p)
			w.must(err)
		}
		got := collections.Map(j.Events, func(e eventlog.Event) string { return e.Message })
		if want := []string{"first", "both", "second"}; !slices.Equal(got, want) {
			t.Errorf("the warnings are %q, want %q", got, want)
		}
	})
}
