package stackview

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheErrorsOfADirectRunNeedTheRightToReadValues(t *testing.T) {
	ctx := t.Context()
	log := &memory.RunLog{}
	detail := diag.Say("hunter2 is invalid; run ", diag.Slipway("state rm", "web", "hunter2"))
	failure := &runlog.Failure{Summary: "creating Db failed", Detail: detail.Plain, Advised: detail.Advised}
	failed := &runlog.OpError{Message: detail.Plain, Advised: detail.Advised}
	h := runlog.Header{
		RunID: "r1", Root: "r1", Kind: runlog.KindStack, Stack: addrs.StackRef{Name: "web"}, Status: runlog.StatusOpen, Result: runlog.ResultFailed,
		Failure: failure, Diagnostics: diag.Diagnostics{{Severity: diag.Error, Detail: failure.Detail}},
	}
	if _, err := log.CreateRun(ctx, h); err != nil {
		t.Fatal(err)
	}
	op := runlog.Op{OpID: "Db", LogicalID: "Orders", Error: failed, Former: []byte(`"a property"`)}
	op.SetReason(detail)
	if _, err := log.PutOp(ctx, "r1", h.Status, op); err != nil {
		t.Fatal(err)
	}
	event := runlog.Event{ID: "1", RunID: "r1", LogicalID: "Orders", Message: detail.Plain, Advised: detail.Advised, Error: failed, Failure: failure}
	if err := log.Append(ctx, event); err != nil {
		t.Fatal(err)
	}
	for _, rights := range []Rights{{}, {Names: true}, {Names: true, Values: true}} {
		r := Reader{DirectLog: log, Access: func(addrs.StackRef) Rights { return rights }}
		response, err := r.Read(ctx, Query{Subject: DirectDeployment, Runs: []string{"r1"}})
		body, _ := json.Marshal(response)
		has := func(text string) bool { return strings.Contains(string(body), text) }
		if err != nil || !has("creating Db failed") || has("Orders") != rights.Names || has("hunter2") != rights.Values || has("a property") {
			t.Errorf("with %+v the response is %s: %v", rights, body, err)
		}
	}
}
