package schedule

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestDriftListsOnlyTheChecksThatHaveStarted(t *testing.T) {
	const account = "123456789012"
	objects := &memory.Objects{}
	states := &state.Store{Objects: objects, Account: account}
	files := map[string]string{layout.PolicyKey: `{"version": 1, "rules": [{"principals": ["*"], "stacks": ["*"], "commands": ["deploy", "drift"]}]}`}
	for _, name := range []string{"First", "Second"} {
		files[states.StateKey(name, "us-east-1")] = `{"version": 8, "stackName": "` + name + `", "region": "us-east-1", "resources": {}, "outputs": {}}`
	}
	for key, body := range files {
		if _, err := objects.Put(t.Context(), key, []byte(body), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
	}
	denied := errors.New("denied")
	var inputs []string
	e := &run.Engine{Objects: objects, States: states, Log: &memory.RunLog{}, Clock: clocktest.NewFake(time.Unix(1e9, 0))}
	e.Start = func(_ context.Context, _ string, input []byte) error {
		inputs = append(inputs, string(input))
		if len(inputs) == 1 {
			return denied
		}
		return nil
	}

	started, err := Drift(t.Context(), e, account)
	if !errors.Is(err, denied) || len(inputs) != 2 {
		t.Fatalf("Drift tried %d starts and returned %v, want 2 starts and the error of the first", len(inputs), err)
	}
	if len(started) != 1 || !strings.Contains(inputs[1], started[0]) {
		t.Errorf("Drift lists %q, want only the run of %s", started, inputs[1])
	}
}
