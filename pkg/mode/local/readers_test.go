package local

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAResourceOutlivesItsReaderInAnotherAccount(t *testing.T) {
	a := newAccounts(t)
	producer := func(name string) stackInEnv {
		parameter := resource("AWS::SSM::Parameter", object{"Type": "String", "Name": name, "Value": name})
		return stackInEnv{"Data", prodAccount, usRegion, object{"Resources": object{"P": parameter}, "Outputs": object{"Name": object{"Value": ref("P")}}}}
	}
	read := object{"Fn::GetStackOutput": object{"StackName": "Data", "Region": usRegion, "OutputName": "Name", "RoleArn": "arn:aws:iam::" + prodAccount + ":role/reader"}}
	reader := stackInEnv{"Api", devAccount, euRegion, object{"Resources": object{"P": ssmParameterWith(read)}}}
	deploy := run.Submission{Command: runlog.CommandDeploy, Options: request.Options{ForceStatefulRecreation: true}}
	a.succeed(runlog.CommandDeploy, producer("old"), reader)

	// The app of these deploys lacks the reader, so only the producer's sidecar knows of it.
	for range 2 {
		if _, reported := a.do(deploy, runlog.ResultSucceeded, producer("new")); !strings.Contains(reported, "is not deleted yet") {
			t.Errorf("the deploy reports %s", reported)
		}
		a.wantValues(prodAccount, usRegion, "new", "old")
	}
	a.succeed(runlog.CommandDeploy, reader)
	a.wantValues(devAccount, euRegion, "new")
	a.do(deploy, runlog.ResultSucceeded, producer("new"))
	a.wantValues(prodAccount, usRegion, "new")

	shown, _ := a.do(run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDestroy}, runlog.ResultFailed, producer("new"))
	if len(shown.Diagnostics) != 1 || !strings.Contains(shown.Diagnostics[0].Summary, "stack Api ("+devAccount) {
		t.Errorf("the plan of a destroy reports %+v", []diag.Diagnostic(shown.Diagnostics))
	}
}
