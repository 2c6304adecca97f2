package command

import (
	"fmt"
	"testing"
)

func TestThePolicyCommandsReportARecreatedRole(t *testing.T) {
	o := operator{t, t.TempDir()}
	o.run(exitDone, "bootstrap --yes --assembly "+planeAssembly(t)+powerUser)
	arn := fmt.Sprint(o.resource("SlipwayExecutionRole", "Role").Attributes["Arn"])
	former := o.file("policy.json", `{"version": 1, "rules": [{"principals": [/* `+arn+` */ "AROAFORMER:*"], "stacks": ["web-*"]}]}`)
	o.run(exitDone, "policy put --yes "+former)

	o.run(exitDone, "policy check", "was recreated")
	o.run(exitFailed, "policy explain "+arn+" deploy web-shop", "was recreated")
}
