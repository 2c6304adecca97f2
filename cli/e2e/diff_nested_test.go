package e2e

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
)

func TestASecretThatIsPassedToNestedStacksAsBeforeIsNoChange(t *testing.T) {
	nested := func(file string) string {
		return `{"Type":"AWS::CloudFormation::Stack","Metadata":{"aws:asset:path":"` + file + `"},
			"Properties":{"TemplateURL":"https://s3.amazonaws.com/assets/first","Parameters":{"Word":{"Fn::Sub":"${Word}-"}}}}`
	}
	const (
		begin = `{"Parameters":{"Word":{"Type":"String"}},`
		topic = `{"Type":"AWS::SNS::Topic","Properties":{"DisplayName":{"Ref":"Word"}}}`
		one   = " --parameters Word=mArKeRone"
		two   = " --parameters Word=mArKeRtwo"
	)
	app := `{"Parameters":{"Word":{"Type":"String","NoEcho":true}},"Resources":{"Kid":` + nested("kid.json") + `,
		"Reader":{"Type":"AWS::SNS::Topic","Properties":{"DisplayName":{"Fn::GetAtt":["Kid","Outputs.Back"]}}}}}`
	kid := begin + `"Resources":{"Middle":` + topic + `,"Leaf":` + nested("leaf.json") + `},"Outputs":{"Back":{"Value":{"Ref":"Word"}}}}`
	k := deployedProject{newInProcess(t, app)}
	k.write("kid.json", kid)
	k.write("leaf.json", begin+`"Conditions":{"Empty":{"Fn::Equals":[{"Ref":"Word"},"--"]}},
		"Resources":{"Deep":`+topic+`,"Spare":{"Type":"AWS::SNS::Topic","Condition":"Empty"}}}`)
	does := func(command string, code int, says ...string) string {
		t.Helper()
		said := k.expectRun(command+" --app @", code, says...)
		if strings.Contains(said, "mArKeR") {
			t.Errorf("%s shows the secret:\n%s", command, said)
		}
		return said
	}
	does("deploy --yes"+one, command.ExitDone)
	does("diff --fail"+one, command.ExitDone)
	does("diff --fail", command.ExitDone)
	does("diff --fail"+two, command.ExitFailed, "Middle", "the condition Empty")
	does("deploy --yes"+two, command.ExitDone)
	does("diff --fail"+two, command.ExitDone)

	// A new resource in the nested stack needs the secret, which the parent passes in.
	k.write("App.json", strings.Replace(app, "first", "second", 1))
	k.write("kid.json", strings.Replace(kid, `"Middle":`, `"Added":`+topic+`,"Middle":`, 1))
	if said := does("diff --fail"+two, command.ExitFailed, "Added"); strings.Contains(said, "Middle") {
		t.Errorf("what stays is shown:\n%s", said)
	}
	does("deploy --yes", command.ExitFailed, "parameter Word is needed")
	does("deploy --yes"+two, command.ExitDone)
	does("diff --fail", command.ExitDone)
}
