package local

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestASecretIsSentOnlyIfItHasChanged(t *testing.T) {
	resent := false
	p := openPlane(t, Options{Dir: t.TempDir(), WrapProvider: through(func(step string, req provider.Request, call func() (provider.Progress, error)) (provider.Progress, error) {
		if step == "update" && req.LogicalID == "Db" {
			resent = req.Previous["MasterUserPassword"] != req.Properties["MasterUserPassword"]
		}
		return call()
	})})
	for i, password := range []string{"first-password", "first-password", "second-password", "second-password"} {
		database := writeApp(t, map[string]object{"Uses": {"Resources": object{"Db": resource("AWS::RDS::DBCluster", object{
			"Engine": "aurora-mysql", "MasterUsername": "owner", "MasterUserPassword": "{{resolve:secretsmanager:fixed}}", "BackupRetentionPeriod": i + 1,
		})}}}, nil)
		submit(t, p, sourceApp(t, password), run.Submission{Command: runlog.CommandDeploy})
		if h := submit(t, p, database, run.Submission{Command: runlog.CommandDeploy}); h.Result != runlog.ResultSucceeded || resent != (i == 2) {
			t.Fatalf("deploy %d sends the password: %t\n%s", i, resent, describeRun(t, p, h))
		}
	}
}

func TestARollbackRestoresTheValueOfAnSSMReference(t *testing.T) {
	a := newSlotAccount(t)
	set := func(value string) {
		a.deploy(a.app(map[string]object{"Source": {"P": resource("AWS::SSM::Parameter", object{"Name": "/host", "Type": "String", "Value": value})}}), runlog.ResultSucceeded)
	}
	bus := func(level string) object {
		return resource("AWS::Events::EventBus", object{"Name": "bus", "Description": "{{resolve:ssm:/host}}", "LogConfig": object{"Level": level}})
	}
	set("good")
	a.deploy(a.app(map[string]object{"Uses": {"Bus": bus("OFF")}}), runlog.ResultSucceeded)
	set("bad")
	a.deploy(a.app(map[string]object{"Uses": {"Bus": bus("INFO"), "Fails": object{"Type": "AWS::SQS::Queue", "DependsOn": "Bus"}}}), runlog.ResultFailed)
	a.has("AWS::Events::EventBus", "good")
}
