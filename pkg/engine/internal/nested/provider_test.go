package nested

import (
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/testwriter"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestOnlyErrorsOfAStoreAreRetried(t *testing.T) {
	if !provider.IsUndecided(asProviderError(errors.New("no answer"))) || provider.IsUndecided(asProviderError(diag.Errorf("refused", "for good"))) {
		t.Fail()
	}
}

func TestANestedStackExistsAsLongAsItsState(t *testing.T) {
	p := Provider{States: stackstate.New(&state.Store{Objects: &memory.Objects{}}, nil)}
	around := addrs.StackRef{Account: "1", Region: "eu-west-1", Name: "App"}
	ref, req := StateOf(addrs.StateAddress{StackRef: around}, "Kid"), provider.Request{PhysicalID: PhysicalID(around, "Kid"), Region: around.Region}
	if done, err := p.result(t.Context(), req, runlog.Header{Stack: ref.StackRef, Command: runlog.CommandRollback}); err != nil || !done.Done {
		t.Errorf("it was taken back to nothing: %+v, %v", done, err)
	}
	if _, err := testwriter.Of(t, p.States.Of(ref)).Save(t.Context(), &state.Record{StackName: ref.Name, Region: ref.Region, Outputs: map[string]any{"O": "v"}}, ""); err != nil {
		t.Fatal(err)
	}
	if found, err := p.Read(t.Context(), req); err != nil || found.Attributes["Outputs.O"] != "v" {
		t.Errorf("Read returned %+v, %v, want the output O with the value v", found, err)
	}
	for action, want := range map[plan.Action]bool{plan.ActionCreate: true, plan.ActionDelete: true, plan.ActionUpdate: false} {
		run := runlog.Header{Stack: ref.StackRef, AccountPrefix: ref.AccountPrefix}
		if left, err := p.unfinished(t.Context(), runstore.OperationInput{Operation: plan.Operation{Action: action}}, run); err != nil || left != want {
			t.Errorf("a %s that has failed leaves it unfinished: %v, %v", action, left, err)
		}
	}
	create := runstore.OperationInput{Operation: plan.Operation{Action: plan.ActionCreate}}
	for etag, want := range map[string]string{"": codeStackFailed, "saved": runstore.CodeStackUnfinished} {
		failed, _ := errors.AsType[*provider.Error](p.failure(t.Context(), create, runlog.Header{Stack: ref.StackRef, StateETag: etag}))
		if failed.Code != want {
			t.Errorf("a create whose run has failed with the state's ETag %q has the code %s, want %s", etag, failed.Code, want)
		}
	}
	for command, fails := range map[runlog.Command]bool{runlog.CommandRollback: true, runlog.CommandDeploy: false} {
		if _, err := p.result(t.Context(), req, runlog.Header{Stack: ref.StackRef, Command: command, Result: runlog.ResultPartial}); (err != nil) != fails {
			t.Errorf("a %s that is partial: %v", command, err)
		}
	}
}
