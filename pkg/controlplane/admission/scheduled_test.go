package admission

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/commands"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestATaskNeedsARuleThatNamesIt(t *testing.T) {
	const own, role = "111111111111", "arn:aws:iam::111111111111:role/web"
	p, err := ParsePolicy([]byte(`{"version":1,"rules":[{"principals":["ann"],"stacks":["web"],"commands":["deploy","state-rm"],"roles":["` + role + `"]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	web := addrs.StackRef{Account: own, Region: "eu-west-1", Name: "web"}
	for _, command := range append(commands.Names(), runlog.CommandDestroy) {
		for _, force := range []bool{false, true} {
			_, no := p.Decide(Ask{Who: Who{Principal: "ann"}, Command: command, Of: runlog.CommandDeploy, Stack: web, Own: own, Options: request.Options{Force: force}})
			if (no == nil) != (command == tasks.StateRemove && !force) {
				t.Errorf("%s, forced %t: %v", command, force, no)
			}
		}
	}
	if got, ok := p.Scheduled(web, own); !ok || got.ARN != role {
		t.Errorf("the schedule looks under %v", got)
	}
	if _, ok := p.Scheduled(addrs.StackRef{Account: own, Name: "other"}, own); ok {
		t.Error("the schedule looks at a stack that no rule is for")
	}
}
