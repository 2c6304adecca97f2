// Package events_test checks that the sample Lambda payloads match both the functions' input types and the payloads that the state
// machines send.
package events_test

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/controlplane/trigger"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/statemachine"
)

// samples maps the file of each sample Lambda payload to the Go type that it decodes into, and to the Step Functions state that sends it.
var samples = map[string]struct {
	into    func() any
	machine []byte
	state   string
}{
	"planner-admit.json":     {func() any { return &run.PlannerInput{} }, statemachine.Run, "Admit upload"},
	"planner-open.json":      {func() any { return &run.PlannerInput{} }, statemachine.Run, "Open run"},
	"planner-next.json":      {func() any { return &run.PlannerInput{} }, statemachine.Run, "Plan next wave"},
	"planner-unstarted.json": {func() any { return &run.PlannerInput{} }, statemachine.Run, "Note why it did not start"},
	"planner-park.json":      {func() any { return &run.PlannerInput{} }, statemachine.Run, "Wait for approval or a turn"},
	"planner-close.json":     {func() any { return &run.PlannerInput{} }, statemachine.Run, "Close run"},
	"planner-explain.json":   {func() any { return &run.PlannerInput{} }, statemachine.Run, "Explain the failure"},
	"provisioner.json":       {func() any { return &run.ProvisionInput{} }, statemachine.Run, "Provision resource"},
	"provisioner-poll.json":  {func() any { return &run.ProvisionInput{} }, statemachine.Run, "Poll resources"},
	"publisher.json":         {func() any { return &run.PublishInput{} }, statemachine.Run, "Publish asset"},
	"janitor.json":           {func() any { return &run.SettleInput{} }, statemachine.Settle, "Settle run"},
	"janitor-sweep.json":     {into: func() any { return &run.SettleInput{} }}, // a schedule sends this payload, not a state machine
	"rollout-admit.json":     {func() any { return &durable.Input{} }, statemachine.Rollout, "Admit upload"},
	"rollout-advance.json":   {func() any { return &durable.Input{} }, statemachine.Rollout, "Advance by replay"},
	"rollout-park.json":      {func() any { return &durable.Input{} }, statemachine.Rollout, "Wait for news"},
	"rollout-start.json":     {into: func() any { return &durable.Input{} }}, // the planner sends this payload
	// EventBridge sends the next two payloads, so they have no state machine.
	"trigger-object-created.json":  {into: func() any { return &trigger.Event{} }},
	"trigger-not-in-an-inbox.json": {into: func() any { return &trigger.Event{} }},
}

func TestEverySampleIsKnown(t *testing.T) {
	files, err := filepath.Glob("*.json")
	if err != nil {
		t.Fatal(err)
	}
	if want := slices.Sorted(maps.Keys(samples)); !slices.Equal(files, want) {
		t.Errorf("the samples are %v, want %v", files, want)
	}
}

func TestSamplesAreWhatTheFunctionsRead(t *testing.T) {
	for file, sample := range samples {
		t.Run(file, func(t *testing.T) {
			data, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			into := sample.into()
			dec := json.NewDecoder(bytes.NewReader(data))
			dec.DisallowUnknownFields()
			if err := dec.Decode(into); err != nil {
				t.Fatal(err)
			}
			if _, err := dec.Token(); err != io.EOF {
				t.Fatalf("something follows: %v", err)
			}
			// Encode the value again, to check that decoding preserved every field of the sample.
			again, err := json.Marshal(into)
			if err != nil {
				t.Fatal(err)
			}
			if got, want := keys(t, again), keys(t, data); !slices.Equal(got, want) {
				t.Errorf("the input type keeps %v of %v", got, want)
			}
		})
	}
}

func TestSamplesAreWhatTheStateMachinesSend(t *testing.T) {
	for file, sample := range samples {
		t.Run(file, func(t *testing.T) {
			data, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if sample.state == "" {
				return
			}
			var machine any
			if err := json.Unmarshal(sample.machine, &machine); err != nil {
				t.Fatal(err)
			}
			payload := payloadOf(machine, sample.state)
			if payload == nil {
				t.Fatalf("no state %q sends a payload", sample.state)
			}
			var want []string
			for k := range payload {
				want = append(want, strings.TrimSuffix(k, ".$"))
			}
			slices.Sort(want)
			if got := keys(t, data); !slices.Equal(got, want) {
				t.Errorf("the sample has %v, state %q sends %v", got, sample.state, want)
			}
		})
	}
}

// payloadOf finds the Step Functions state with the given name, at any depth in a state machine definition. It returns the Lambda payload
// of that state.
func payloadOf(v any, state string) map[string]any {
	m, ok := v.(map[string]any)
	if !ok {
		return nil
	}
	for name, child := range m {
		if name == state {
			if s, ok := child.(map[string]any); ok {
				if p, ok := s["Parameters"].(map[string]any); ok {
					if payload, ok := p["Payload"].(map[string]any); ok {
						return payload
					}
				}
			}
		}
		if found := payloadOf(child, state); found != nil {
			return found
		}
	}
	return nil
}

func keys(t *testing.T, data []byte) []string {
	t.Helper()
	m := map[string]any{}
	if err := json.Unmarshal(data, &m); err != nil {
		t.Fatal(err)
	}
	return slices.Sorted(maps.Keys(m))
}
