package diagnosis

import (
	"context"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheLogOfAFailureInTheProviderFrameworkIsThatOfTheHandler(t *testing.T) {
	for message, want := range map[string]string{
		"Error: no seed\n\nLogs: /aws/lambda/Shop-OnEvent1\n\n    at handler (/var/task/index.js:3:9)": "Shop-OnEvent1",
		"no response within the time limit": "Shop-framework",
	} {
		op := &timeline.Op{End: 1, Error: &runlog.OpError{Message: message, Source: "arn:aws:lambda:eu-west-1:111122223333:function:Shop-framework"}}
		if got := leadOf(&timeline.Run{}, op).Function; got != want {
			t.Errorf("the error %q leads to the log of %s, want %s", message, got, want)
		}
	}
}

func TestALeadSaysWhetherAnotherCustomResourceRanAtTheSameTime(t *testing.T) {
	custom := func(id string, start, end int64) *timeline.Op {
		return &timeline.Op{PlannedOp: runlog.PlannedOp{LogicalID: id, Type: "Custom::Seed"}, Start: start, End: end}
	}
	failed := custom("Seed", 10, 20)
	failed.Error = &runlog.OpError{Source: "arn:aws:lambda:eu-west-1:111122223333:function:handler"}

	for other, want := range map[*timeline.Op]bool{
		custom("Before", 5, 10): false, custom("After", 20, 25): false, custom("Skipped", 0, 15): false,
		custom("Overlapping", 5, 15): true, custom("Running", 15, 0): true,
	} {
		if got := leadOf(&timeline.Run{Ops: []*timeline.Op{failed, other}}, failed).Concurrent; got != want {
			t.Errorf("%s: Concurrent is %t, want %t", other.LogicalID, got, want)
		}
	}
}

func TestALeadHasTheLogsOfTheFunctionsThatTheRunHasDeployed(t *testing.T) {
	const function = "AWS::Lambda::Function"
	planned := []runlog.PlannedOp{
		{ID: "Logs", Type: "AWS::Logs::LogGroup"}, {ID: "User", Type: function, After: []string{"Logs"}}, {ID: "Other", Type: function},
		{ID: "Framework", Type: function, After: []string{"User"}}, {ID: "Seed", Type: "Custom::Seed", After: []string{"Framework"}},
	}
	events := []runlog.Event{{ID: "0", Type: runlog.Planned, Outline: &runlog.Outline{Operations: planned}}}
	for _, op := range planned {
		events = append(events, runlog.Event{ID: runlog.EventID(1, op.ID, runlog.OpDone, 1), Type: runlog.OpDone, LogicalID: op.ID, ResourceType: op.Type, PhysicalID: "shop-" + op.ID})
	}
	r, err := timeline.Alone(t.Context(), fixedEvents{events: events}, runlog.Header{RunID: "r"})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"/aws/lambda/shop-Framework", "/aws/lambda/shop-User", "shop-Logs"}
	if got := relatedLogs(r, r.Op("Seed")); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// fixedEvents is a run log in which every run has the same events.
type fixedEvents struct {
	timeline.Log
	events []runlog.Event
}

func (f fixedEvents) Events(context.Context, string, string) ([]runlog.Event, error) {
	return f.events, nil
}

func TestADeployLeavesOutTheLogOfAHandlerThatHasReceivedASecret(t *testing.T) {
	const handler = "arn:aws:lambda:eu-west-1:111122223333:function:handler"
	failure := &runlog.OpError{Source: handler}
	for _, c := range []struct {
		name     string
		ops      []*timeline.Op
		withheld bool
	}{
		{"it has failed with the secret", []*timeline.Op{{End: 1, Error: failure, SecretHandler: handler}}, true},
		{"another resource has sent it", []*timeline.Op{{End: 1, Error: failure}, {End: 1, SecretHandler: handler}}, true},
		{"its delete was skipped", []*timeline.Op{{End: 1, Status: timeline.Skipped, Message: "(handler: " + handler + ")", SecretHandler: handler}}, true},
		{"only another handler has one", []*timeline.Op{{End: 1, Error: failure}, {End: 1, SecretHandler: handler + "2"}}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := &timeline.Run{Ops: c.ops}
			printable, withheld := WithoutSecretLogs(&timeline.Timeline{Runs: []*timeline.Run{r}}, []Cause{{lead: leadOf(r, c.ops[0])}})
			if withheld != c.withheld {
				t.Errorf("withheld is %t, want %t", withheld, c.withheld)
			}
			if (len(printable) == 0) != c.withheld {
				t.Errorf("%d causes are printed", len(printable))
			}
		})
	}
}
