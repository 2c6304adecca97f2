package inprocess

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
)

func TestAProcessWhoseHeartbeatHasLapsedStopsItsRuns(t *testing.T) {
	for _, function := range []string{plannerFunction, provisionerFunction, publisherFunction, janitorFunction} {
		p := &Plane{Engine: &run.Engine{}, Holder: sleeper{}, Fresh: func() bool { return false }}
		if err := p.Start(); err != nil {
			t.Fatal(err)
		}
		if _, err := (functions{p}).Invoke(t.Context(), function, []byte("{}")); err == nil {
			t.Errorf("%s succeeded, want an error", function)
		}
		if err := p.abandonCause(nil); err == nil || !strings.Contains(err.Error(), "suspended or offline") {
			t.Errorf("after %s, waiting ends with %v, want the lapsed heartbeat as the reason", function, err)
		}
	}
}
