package nested

import (
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/internal/memory"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/wave"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestOnlyWhatAStoreFailsAtIsTriedAgain(t *testing.T) {
	if !provider.IsUndecided(passing(errors.New("no answer"))) || provider.IsUndecided(passing(diag.Errorf("refused", "for good"))) {
		t.Fail()
	}
}

func TestANestedStackIsThereAsLongAsItsRecord(t *testing.T) {
	p := Provider{States: &state.Store{Objects: &memory.Objects{}}}
	around := runlog.StackRef{Account: "1", Region: "eu-west-1", Name: "App"}
	ref, req := RefOf(around, "Kid"), provider.Request{PhysicalID: PhysicalID(around, "Kid"), Region: around.Region}
	if done, err := p.ended(t.Context(), req, runlog.Header{Stack: ref, Command: runlog.CommandRollback}); err != nil || !done.Done {
		t.Errorf("it was taken back to nothing: %+v, %v", done, err)
	}
	if _, err := p.States.Save(t.Context(), &state.Record{StackName: ref.Name, Region: ref.Region, Outputs: map[string]any{"O": "v"}}, ""); err != nil {
		t.Fatal(err)
	}
	if found, err := p.Read(t.Context(), req); err != nil || found.Attributes["Outputs.O"] != "v" {
		t.Errorf("%+v, %v", found, err)
	}
	for action, want := range map[plan.Action]bool{plan.ActionCreate: true, plan.ActionDelete: true, plan.ActionUpdate: false} {
		if left, err := p.unfinished(t.Context(), wave.Operation{Operation: plan.Operation{Action: action}}, ref); err != nil || left != want {
			t.Errorf("a %s that has failed leaves it unfinished: %v, %v", action, left, err)
		}
	}
	for command, fails := range map[runlog.Command]bool{runlog.CommandRollback: true, runlog.CommandDeploy: false} {
		if _, err := p.ended(t.Context(), req, runlog.Header{Stack: ref, Command: command, Result: runlog.ResultPartial}); (err != nil) != fails {
			t.Errorf("a %s that is partial: %v", command, err)
		}
	}
}
