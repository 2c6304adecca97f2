package remote_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestResourcesChangeOwnersThroughTheControlPlane(t *testing.T) {
	w := newWorld(t)
	p := w.as(ann)
	app := webApp()
	do := func(command runlog.Command, asked any, want string) runlog.Header {
		t.Helper()
		asm := w.synthesized(app)
		sub := secretValue(command, "")
		if asked != nil {
			sub.Options = request.Options{SkipAssets: true, Task: &request.Task{Input: toJSON(t, asked), Templates: true}}
		}
		id, err := p.Submit(w.ctx, asm, asm.Stacks, sub)
		if err != nil {
			t.Fatal(err)
		}
		h, err := p.Wait(w.ctx, id)
		if err != nil || h.Result != runlog.ResultSucceeded {
			t.Fatalf("%s: got %v, %v; want SUCCEEDED", command, h.Diagnostics, err)
		}
		if report, err := p.Capabilities().TaskReport(w.ctx, id); !strings.Contains(string(report.Body), want) {
			t.Fatalf("%s reports %s, %v", command, report.Body, err)
		}
		w.checkNoSecret()
		return h
	}
	first := do(runlog.CommandDeploy, nil, "")
	value := valueID(t, w)
	do(tasks.Orphan, tasks.OrphanInput{Resources: []string{"Value"}}, value)
	do(tasks.Import, tasks.ImportInput{Resources: map[string]tasks.Selector{"Value": {Name: value}}}, value)
	app["web.template.json"] = strings.Replace(app["web.template.json"], `"Value": {"Type"`, `"Word": {"Type"`, 1)
	do(tasks.Refactor, tasks.RefactorInput{}, "web-app.Word")
	do(tasks.History, struct{}{}, "RESOURCE_SUCCEEDED")
	if h := do(runlog.CommandDeploy, nil, ""); h.Counts != (runlog.Counts{Unchanged: first.Counts.Created}) {
		t.Errorf("the next deploy has done %+v", h.Counts)
	}
}
