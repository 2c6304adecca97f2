package admission

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnAsteriskAllowsEveryCommandExceptApprovingAndFreezing(t *testing.T) {
	p, err := ParsePolicy([]byte(`{"version": 1, "rules": [
		{"principals": ["AIDATEAM"], "stacks": ["*"], "commands": ["*"], "approval": {"by": ["AIDALEAD"]}},
		{"principals": ["AIDALEAD"], "stacks": ["*"], "commands": ["*", "approve"]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	check := func(who string, command runlog.Command, options request.Options, want bool) {
		t.Helper()
		_, no := p.Decide(Ask{Who: Who{Principal: who}, Command: command, Stack: addrs.StackRef{Name: "web"}, Options: options})
		if (no == nil) != want {
			t.Errorf("%s by %s with %+v: the refusal is %v, want it allowed: %t", command, who, options, no, want)
		}
	}
	for _, name := range knownCommands() {
		command := runlog.Command(name)
		check("AIDATEAM", command, request.Options{}, command != CommandApprove && command != tasks.Freeze)
		check("AIDALEAD", command, request.Options{}, command != tasks.Freeze)
	}
	check("AIDATEAM", runlog.CommandDeploy, request.Options{ImportExisting: true}, true)
	check("AIDATEAM", runlog.CommandDeploy, request.Options{NoRollback: true}, false)
	check("AIDATEAM", "*", request.Options{}, false)
	check("AIDATEAM", "unknown", request.Options{}, false)
}
