package views

import (
	"bytes"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAWaitGetsOneLineAndTheHeartbeatRepeatsIt(t *testing.T) {
	var out bytes.Buffer
	v := NewPlain(&out, "Deploying shop", nil)
	second := 0.0
	// step applies an event, lets a heartbeat become due, and returns the output.
	step := func(kind runlog.EventType, message string) string {
		e := resource(kind, second, "Cert", "AWS::CertificateManager::Certificate", "create")
		e.Message = message
		out.Reset()
		v.Events([]runlog.Event{e})
		v.Tick(at(second))
		second += maxHeartbeat.Seconds()
		v.Tick(at(second))
		return out.String()
	}
	const line, repeated = "waiting shop/Cert (AWS::CertificateManager::Certificate): a DNS record\n", "\n          shop/Cert: a DNS record\n"
	if got := step(runlog.OpProgress, "a DNS record"); !strings.Contains(got, line) || !strings.HasSuffix(got, repeated) {
		t.Errorf("a new wait prints %q", got)
	}
	if got := step(runlog.OpProgress, ""); strings.Contains(got, "waiting") || strings.Contains(got, "Cert:") {
		t.Errorf("a withdrawn wait prints %q", got)
	}
	if got := step(runlog.OpProgress, "a DNS record"); strings.Contains(got, line) || !strings.HasSuffix(got, repeated) {
		t.Errorf("the same wait again prints %q", got)
	}
	if got := step(runlog.OpRetry, "it is in use"); !strings.HasSuffix(got, "shop/Cert: it is in use\n") {
		t.Errorf("a failed attempt prints %q", got)
	}
	if got := step(runlog.OpStarted, ""); strings.Contains(got, "in use") {
		t.Errorf("the next attempt prints %q", got)
	}
}

func TestTheResultSaysWhetherTheRollbackWasComplete(t *testing.T) {
	warning := diag.Diagnostics{{Severity: diag.Warning, LogicalID: "Queue"}}
	for name, c := range map[string]struct {
		header runlog.Header
		want   string
	}{
		"complete, with a warning of the plan": {runlog.Header{Rollback: runlog.RollbackComplete, Diagnostics: warning}, "rolled back after"},
		"incomplete":                           {runlog.Header{Rollback: runlog.RollbackIncomplete}, "rollback attempted after"},
		"an earlier release":                   {runlog.Header{Epoch: 1}, "rolled back after"},
	} {
		c.header.Command = runlog.CommandDeploy
		c.header.Phase = "rollback"
		if got := OutcomeLine(c.header); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTheWaitOfARevertIsVisible(t *testing.T) {
	revert := func(kind runlog.EventType, message string) runlog.Event {
		e := resource(kind, 3, operation.UndoID("Web"), "AWS::ECS::Service", "update")
		e.LogicalID = "Web"
		e.Message = message
		return e
	}
	planned := runEvent(runlog.Planned, 0, "s1")
	planned.Total = 1
	rollback := runEvent(runlog.RollbackStarted, 2, "s1")
	rollback.Outline = &runlog.Outline{Operations: []runlog.PlannedOp{{ID: operation.UndoID("Web")}}}

	var out bytes.Buffer
	v := NewPlain(&out, "Deploying shop", nil)
	v.Events([]runlog.Event{
		planned, resource(runlog.OpDone, 1, "Web", "AWS::ECS::Service", "update"),
		rollback, revert(runlog.OpStarted, ""), revert(runlog.OpProgress, "2 tasks have failed"),
	})
	v.Tick(at(3))
	v.Tick(at(60))

	shows(t, out.String(), "waiting shop/Web (AWS::ECS::Service): 2 tasks have failed", "1/2 done; updating shop/Web")
}
