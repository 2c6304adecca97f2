package admission

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestImportsAndRecreationsInADeployNeedTheirOwnPermission(t *testing.T) {
	all := []string{"*"}
	p := Policy{Rules: []Rule{
		{Principals: all, Stacks: all},
		{Principals: all, Stacks: all, Options: []string{"recreateVia"}},
		{Principals: all, Stacks: all, Commands: []string{"deploy", "import"}},
	}}
	for want, options := range map[int]request.Options{1: {Recreate: []string{"A"}}, 2: {ImportExisting: true}} {
		ask := Ask{Who: Who{Principal: "AIDA"}, Command: runlog.CommandDeploy, Stack: addrs.StackRef{Name: "web"}, Options: options}
		for i, refusal := range p.Explain(ask) {
			if (refusal == "") != (i == want) {
				t.Errorf("rule %d says %q, want only rule %d to allow %+v", i, refusal, want, options)
			}
		}
	}
}
