package command

import (
	"fmt"
	"testing"
)

func TestThePolicyCommandsReportARecreatedRole(t *testing.T) {
	o := operator{t, t.TempDir()}
	o.run(ExitDone, "bootstrap --yes --assembly "+planeAssembly(t)+powerUser)
	arn := fmt.Sprint(o.resource("SlipwayExecutionRole", "Role").Attributes["Arn"])
	former := o.file("policy.json", `{"version": 1, "rules": [{"principals": [/* `+arn+` */ "AROAFORMER:*"], "stacks": ["web-*"]}]}`)
	o.run(ExitDone, "policy put --yes "+former)

	o.run(ExitDone, "policy check", "was recreated")
	o.run(ExitFailed, "policy explain "+arn+" deploy web-shop", "was recreated")
}
