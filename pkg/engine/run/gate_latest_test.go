package run

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestOnlyACallersDeployCompetesToBeTheLatest(t *testing.T) {
	for name, test := range map[string]struct {
		kind  runlog.Kind
		audit runlog.Audit
		want  bool
	}{
		"a caller's deploy":       {runlog.KindDeployment, runlog.Audit{Principal: "AIDAANN"}, true},
		"a stack's late approval": {runlog.KindStack, runlog.Audit{Principal: "AIDAANN"}, false},
		"a step of a rollout":     {runlog.KindDeployment, runlog.Audit{Principal: "AIDAANN", Rollout: "r1"}, false},
		"an upload to an inbox":   {runlog.KindDeployment, runlog.Audit{Principal: "inbox/ci", Uploader: &runlog.Uploader{}}, false},
		"a deploy with --direct":  {runlog.KindDeployment, runlog.Audit{Name: "ann@laptop"}, false},
	} {
		if got := competes(runlog.Header{Kind: test.kind, Command: runlog.CommandDeploy}, request.Request{Audit: &test.audit}); got != test.want {
			t.Errorf("%s competes: %t, want %t", name, got, test.want)
		}
	}
}
