package remote_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnEmptyStackNeedsARuleForItsDestroyOnlyIfItIsDeployed(t *testing.T) {
	const (
		deploys = `{"principals": ["*"], "stacks": ["*"]}`
		queue   = `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}`
	)
	w := newWorld(t)
	deploy := func(cron, api, reason string, states int) runlog.Header {
		t.Helper()
		asm := w.synthesized(map[string]string{
			"manifest.json": testfiles.Manifest(testfiles.Stack{ID: "cron"}, testfiles.Stack{ID: "api", DependsOn: []string{"cron"}}),
			"cron.json":     cron, "api.json": api,
		})
		caller := w.as(ann)
		allowed := request.Options{AllowChange: []string{"stateful=cron/Queue"}}
		id, err := caller.Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, ShowPlan: true, Options: allowed})
		var h runlog.Header
		if err == nil {
			h = w.header(id)
			err = h.Diagnostics.Err()
		}
		if (h.Result == runlog.ResultSucceeded) != (reason == "") || !strings.Contains(fmt.Sprint(err), reason) {
			t.Fatalf("the deploy ended as %q with %v, want the refusal %q", h.Result, err, reason)
		}
		if got := w.stateKeys(); len(got) != states {
			t.Fatalf("the states are %q, want %d", got, states)
		}
		return h
	}
	w.policy(policyOf(deploys))
	deploy(`{}`, `{}`, "", 0)
	deploy(`{}`, queue, "", 1)
	deploy(queue, queue, "", 2)
	deploy(`{}`, queue, "allows destroy", 2)
	w.policy(policyOf(deploys, `{"principals": ["*"], "stacks": ["cron"], "commands": ["destroy"]}`))
	if h := deploy(`{}`, queue, "", 1); len(h.Audit.Stacks) != 2 {
		t.Errorf("the audit record has the stacks %+v, want each one once", h.Audit.Stacks)
	}
}
