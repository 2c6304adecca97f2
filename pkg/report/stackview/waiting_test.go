package stackview

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestWhoMayReadAPlanThatWaitsForAnApproval(t *testing.T) {
	log := &memory.RunLog{}
	objects := &memory.Objects{}
	asked := approval.Request{Plans: []plan.StackView{{Stack: "web"}, {Stack: "data"}}, Warnings: diag.Diagnostics{{Severity: diag.Warning, Summary: "a warning"}}}
	for _, h := range []runlog.Header{{RunID: "root", Root: "root", Audit: &runlog.Audit{Principal: "AROAWEB:ann"}}, {RunID: "child", Root: "root"}} {
		if _, err := log.CreateRun(t.Context(), h); err != nil {
			t.Fatal(err)
		}
		if _, err := approval.Create(t.Context(), objects, h.RunID, asked); err != nil {
			t.Fatal(err)
		}
	}

	both := []string{"web", "data"}
	for _, c := range []struct {
		name, caller, run string
		names, values     []string
		shown             bool
	}{
		{"the requester", "AROAWEB:ann", "root", both, nil, true},
		{"the requester, for the run of a stack", "AROAWEB:ann", "child", both, nil, true},
		{"the requester, whose rule was removed", "AROAWEB:ann", "root", nil, nil, false},
		{"another session of the role", "AROAWEB:bob", "root", both, nil, false},
		{"a reader of all stacks", "AIDAOPS", "root", both, both, true},
		{"a reader of one stack", "AIDAOPS", "root", both, []string{"web"}, false},
		{"a run without a request", "AIDAOPS", "other", both, both, false},
		{"an invalid run ID", "AIDAOPS", "../runs/root", both, both, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := Reader{Log: log, Objects: objects, Caller: c.caller, Access: func(s addrs.StackRef) Rights {
				return Rights{Names: slices.Contains(c.names, s.Name), Values: slices.Contains(c.values, s.Name)}
			}}

			got, err := r.Read(t.Context(), Query{Subject: Waiting, Runs: []string{c.run}})
			if err != nil {
				t.Fatal(err)
			}
			if shown := len(got.Plans) > 0; shown != c.shown {
				t.Errorf("the plans are shown: %t, want %t", shown, c.shown)
			}
			if shown := len(got.Warnings) > 0; shown != c.shown {
				t.Errorf("the warnings are shown: %t, want %t", shown, c.shown)
			}
		})
	}
}
