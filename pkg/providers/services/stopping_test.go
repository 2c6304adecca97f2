package services

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

const (
	databaseType     = "AWS::RDS::DBInstance"
	smallDatabase    = `{"DBInstanceClass": "db.small"}`
	largeDatabase    = `{"DBInstanceClass": "db.large"}`
	certificateType  = "AWS::CertificateManager::Certificate"
	zonedCertificate = `{"DomainName": "a.example", "ValidationMethod": "DNS", "DomainValidationOptions": [{"DomainName": "a.example", "HostedZoneId": "Z"}]}`
)

func databaseIs(status, more string) exchange {
	return exchange{"DescribeDBInstances", "", "<DBInstances><DBInstance><DBInstanceStatus>" + status + "</DBInstanceStatus>" + more + "</DBInstance></DBInstances>"}
}

func serviceIs(state string) exchange {
	return exchange{"DescribeServices", "", `{"services": [{"status": "ACTIVE", "deployments": [{"id": "1", "status": "PRIMARY", "rolloutState": "` + state + `"}]}]}`}
}

func marked(req provider.Request, mark provider.Unfinished) provider.Request {
	req.Unfinished = &mark
	return req
}

func takingOver(typeName, properties string, create bool) provider.Request {
	req := marked(updating(typeName, "id", properties, properties), provider.Unfinished{Create: create})
	req.Wait = provider.WaitFull
	return req
}

// waitAfter returns the progress of an operation that must still be waiting at the end of the script.
func (d dialogue) waitAfter(t *testing.T, req provider.Request, script ...exchange) provider.Progress {
	t.Helper()
	d.open = true
	progress, err := d.play(t, req, script...)
	if err != nil {
		t.Fatal(err)
	}
	if progress.Done {
		t.Fatal("the operation has ended")
	}
	return progress
}

// failureAfter returns the error of an operation that must fail.
func (d dialogue) failureAfter(t *testing.T, req provider.Request, script ...exchange) *provider.Error {
	t.Helper()
	_, err := d.play(t, req, script...)
	failure, ok := errors.AsType[*provider.Error](err)
	if !ok {
		t.Fatalf("got %v, want a provider's error", err)
	}
	return failure
}

func TestAWaitOnlyReadsAfterTheLastWrite(t *testing.T) {
	one := globalIndex("one", "ALL", "")
	filling := tableWith(globalIndex("one", "ALL", `, "IndexStatus": "CREATING", "Backfilling": true`))
	allocating := []exchange{tableWith(), {"UpdateTable", "Create", "{}"}, {"DescribeTable", "", `{"Table": {"TableStatus": "UPDATING"}}`}}
	const global, replica = "AWS::DynamoDB::GlobalTable", `"Replicas": [{"Region": "eu-west-1"}]`
	replicating := exchange{"DescribeTable", "", `{"Table": {"TableStatus": "ACTIVE", "Replicas": [{"RegionName": "us-east-1", "ReplicaStatus": "CREATING"}]}}`}
	addingReplica := func(settings string) provider.Request {
		return updating(global, "t", "{"+replica+"}", `{"Replicas": [{"Region": "eu-west-1"}, {"Region": "us-east-1"`+settings+`}]}`)
	}
	pending := func(record string) exchange {
		return exchange{"DescribeCertificate", "", `{"Certificate": {"Status": "PENDING_VALIDATION", "DomainValidationOptions": [{"DomainName": "a.example"` + record + `}]}}`}
	}
	recorded := pending(`, "ResourceRecord": {"Name": "_n", "Value": "_v"}`)
	volume := exchange{"DescribeVolumes", "", "<R><volumeSet><item><volumeId>id</volumeId><size>1</size></item></volumeSet></R>"}
	modifying := exchange{"DescribeVolumesMod*", "", "<R><volumeModificationSet><item><modificationState>modifying</modificationState></item></volumeModificationSet></R>"}

	for _, c := range []struct {
		name   string
		req    provider.Request
		script []exchange
		want   bool
	}{
		{"a new index", updating(tableType, "t", "{}", withIndexes(one)), allocating, true},
		{"a global table's new index", updating(global, "t", "{"+replica+"}", "{"+replica+","+withIndexes(one)[1:]), allocating, true},
		{"the first of two indexes", updating(tableType, "t", "{}", withIndexes(one, globalIndex("two", "ALL", ""))), slices.Concat(allocating, times(3, filling)), false},
		{"a new replica", addingReplica(""), []exchange{tableWith(), {"UpdateTable", "", "{}"}, replicating}, true},
		{"a replica with settings", addingReplica(`, "DeletionProtectionEnabled": true`), []exchange{tableWith(), {"UpdateTable", "", "{}"}, replicating}, false},
		{"a volume", updating("AWS::EC2::Volume", "id", `{"Size": 1}`, `{"Size": 2}`), []exchange{volume, {"ModifyVolume", "", "<R></R>"}, volume, modifying}, true},
		{"a certificate without its record", takingOver(certificateType, zonedCertificate, true), times(2, pending("")), false},
		{"a revert of a busy database", marked(rollingBack(databaseType, "d", largeDatabase, smallDatabase), provider.Unfinished{}), times(2, databaseIs("modifying", "")), false},

		{"a takeover of a certificate", takingOver(certificateType, zonedCertificate, true), []exchange{recorded, {"ChangeResource*", "UPSERT _v", "<R></R>"}, recorded}, true},
		{"a takeover of a service", takingOver("AWS::ECS::Service", `{"Cluster": "c"}`, false), times(2, serviceIs("IN_PROGRESS")), true},
		{"a takeover of a backfill", takingOver(tableType, withIndexes(one), false), times(2, filling), true},
		{"a takeover of a replica", takingOver(global, "{"+replica+"}", false), times(2, replicating), true},
		{"a takeover of a volume", takingOver("AWS::EC2::Volume", `{"Size": 2}`, false), []exchange{volume, modifying}, true},
		{"a takeover of a function", takingOver("AWS::Lambda::Function", `{"Timeout": 1}`, true), []exchange{{"GET", "", `{"Configuration": {"State": "Pending"}}`}}, true},
		{"a takeover of a pipe", takingOver("AWS::Pipes::Pipe", `{"Target": "t"}`, false), []exchange{{"GET", "", `{"CurrentState": "UPDATING"}`}}, true},
		{"a takeover of a group", takingOver("AWS::AutoScaling::AutoScalingGroup", `{"MinSize": 2}`, true),
			[]exchange{{"Describe*", "", "<AutoScalingGroups><member><DesiredCapacity>2</DesiredCapacity></member></AutoScalingGroups>"}}, true},
		{"a takeover of a change that RDS has not begun", takingOver(databaseType, largeDatabase, false),
			times(2, databaseIs("available", "<PendingModifiedValues><DBInstanceClass>db.large</DBInstanceClass></PendingModifiedValues>")), true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := (dialogue{}).waitAfter(t, c.req, c.script...).OnlyReads; got != c.want {
				t.Errorf("OnlyReads is %t", got)
			}
		})
	}
}

func TestAnUnfinishedDatabaseIsWrittenOnceItAcceptsThat(t *testing.T) {
	revert := marked(rollingBack(databaseType, "d", largeDatabase, smallDatabase), provider.Unfinished{})
	busy := databaseIs("modifying", "")
	for _, status := range []string{"available", "incompatible-parameters"} {
		idle := databaseIs(status, "<DBInstanceClass>db.small</DBInstanceClass>")
		dialogue{}.waitAfter(t, revert, busy, busy, idle, idle, exchange{"ModifyDBInstance", "db.small", ""}, busy)
	}

	if got := (dialogue{}).waitAfter(t, revert, busy).Waiting; !strings.Contains(got, "status modifying") {
		t.Errorf("the wait says %q", got)
	}
	if failure := (dialogue{stopping: true}).failureAfter(t, revert, busy, busy); !failure.NoEffect {
		t.Errorf("%v may have had an effect", failure)
	}

	unmarked := updating(databaseType, "d", largeDatabase, smallDatabase)
	unmarked.Stop = true
	runScript(t, unmarked, provider.CodeStopped, busy)
}

func TestTheDeleteOfAResourceThatNeverStabilizesIsStillTried(t *testing.T) {
	req := marked(deleting(tableType, "t", ""), provider.Unfinished{Create: true})
	stuck := exchange{"DescribeTable", "", `{"Table": {"TableStatus": "CREATING"}}`}
	dialogue{interval: 10 * time.Minute}.waitAfter(t, req, append(times(4, stuck), exchange{"DeleteTable", "", "{}"}, stuck)...)
}

func TestARefusedFinalSnapshotNamesTheWayOut(t *testing.T) {
	req := marked(deleting(databaseType, "d", ""), provider.Unfinished{Create: true})
	req.FinalSnapshot = "last"
	broken := databaseIs("failed", "")
	refused := exchange{"DeleteDBInstance", "last", xmlError("InvalidDBInstanceState The instance is not available.")}
	runScript(t, req, "--skip-final-snapshot", append([]exchange{broken}, times(11, broken, refused)...)...)
}

func TestOnlyAFailureAfterTheLastWriteLeavesAnUpdateUnfinished(t *testing.T) {
	req := updating("AWS::ECS::Service", "s", `{"TaskDefinition": "1"}`, `{"TaskDefinition": "2"}`)
	req.Wait = provider.WaitFull
	accepted := exchange{"UpdateService", "", "{}"}
	for name, script := range map[string][]exchange{
		"failed":   {accepted, serviceIs("FAILED")},
		"rejected": {{"UpdateService", "", jsonError("InvalidParameterException no")}},
		"gone":     append([]exchange{accepted}, times(11, exchange{"DescribeServices", "", `{"services": []}`})...),
	} {
		if mark := (dialogue{}).failureAfter(t, req, script...).Unfinished; (mark != nil) != (name == "failed") {
			t.Errorf("%s: the mark is %+v", name, mark)
		}
	}
}

func TestABackfillHoldsUpOnlyTheWritesThatDynamoDBRejects(t *testing.T) {
	indexed := withIndexes(globalIndex("one", "ALL", ""))
	filling := tableWith(globalIndex("one", "ALL", `, "IndexStatus": "CREATING", "Backfilling": true`))
	allocating := tableWith(globalIndex("one", "ALL", `, "IndexStatus": "CREATING", "Backfilling": false`))
	tags := exchange{"ListTags*", "", "{}"}

	adding := updating(tableType, "t", "{}", indexed)
	adding.Wait = provider.WaitNone
	progress, err := dialogue{}.play(t, adding, tableWith(), exchange{"UpdateTable", "Create", "{}"}, allocating, filling, filling, tags)
	if !progress.Unstable {
		t.Errorf("with --no-wait, the table is not reported as unstable: %v", err)
	}

	revert := marked(rollingBack(tableType, "t", indexed, withIndexes()), provider.Unfinished{})
	runScript(t, revert, "", allocating, filling, filling, exchange{"UpdateTable", "Delete one", "{}"}, tableWith(), tableWith(), tags)

	refused := exchange{"DeleteTable", "", jsonError("ResourceInUseException Cannot delete table while indexes are being created, updated, or deleted.")}
	dialogue{interval: time.Hour}.waitAfter(t, deleting(tableType, "t", ""), times(15, refused, filling)...)
}

func TestATakeoverDoesNotSeeTheIndexOfSomebodyElse(t *testing.T) {
	own := globalIndex("own", "ALL", "")
	both := tableWith(own, globalIndex("other", "ALL", ""))
	progress, err := dialogue{}.play(t, takingOver(tableType, withIndexes(own), false), both, both, exchange{"ListTags*", "", "{}"})
	if got := sdk.Texts(sdk.Dig(progress.Observed, "GlobalSecondaryIndexes/*/IndexName")); !slices.Equal(got, []string{"own"}) {
		t.Errorf("the read has the indexes %v: %v", got, err)
	}
}

func TestACreateReportsWhatItHasNotWritten(t *testing.T) {
	req := creating(tableType, `{"TableName": "t", "BillingMode": "PAY_PER_REQUEST", "TimeToLiveSpecification": {"Enabled": true, "AttributeName": "a"}}`)
	got := dialogue{}.waitAfter(t, req, exchange{"CreateTable", "", "{}"}, exchange{"DescribeTable", "", `{"Table": {"TableStatus": "CREATING"}}`}).Outstanding
	if !slices.Equal(got.Unwritten, []string{"TimeToLiveSpecification"}) {
		t.Errorf("the unwritten properties are %v", got.Unwritten)
	}
	if deadline := got.Deadline.Format(time.TimeOnly); deadline != "12:30:00" {
		t.Errorf("the deadline is %s", deadline)
	}
}

func TestARestoreThatWasCutOffGetsItsMissingSettings(t *testing.T) {
	req := takingOver("AWS::DocDB::DBCluster", `{"SnapshotIdentifier": "s", "BackupRetentionPeriod": 9}`, true)
	req.Unfinished.Partial = true
	idle := exchange{"DescribeDBClusters", "", "<DBClusters><DBCluster><Status>available</Status></DBCluster></DBClusters>"}
	dialogue{}.waitAfter(t, req, idle, idle, exchange{"ModifyDBCluster", "BackupRetentionPeriod=9", ""}, idle)
}

func TestAStoppingRunFailsAWaitCondition(t *testing.T) {
	stack := "slipway-wait-" + strings.Repeat("0", 32)
	req := creating("AWS::CloudFormation::WaitCondition", `{"Timeout": 600, "Handle": "`+stack+`"}`)
	is := func(status string) exchange {
		return exchange{"DescribeStacks", "", "<Stacks><member><StackId>1</StackId><StackName>" + stack + "</StackName><StackStatus>" + status + "</StackStatus></member></Stacks>"}
	}
	template := exchange{"GetTemplate", "", "<TemplateBody>{}</TemplateBody>"}
	cancelled := func(response string) []exchange {
		return []exchange{is("CREATE_COMPLETE"), template, {"UpdateStack", "", ""}, is("UPDATE_IN_PROGRESS"), {"CancelUpdateStack", "", response}}
	}

	stopping := dialogue{stopping: true}
	if failure := stopping.failureAfter(t, req, cancelled("")...); failure.Code != provider.CodeStopped {
		t.Errorf("got %v", failure)
	}
	if got := stopping.waitAfter(t, req, cancelled(xmlError("AccessDenied"))...).Waiting; !strings.Contains(got, "cloudformation:CancelUpdateStack") {
		t.Errorf("after a denial, the wait says %q", got)
	}

	req.Stop = true // The update of another condition is not cancelled.
	runScript(t, req, provider.CodeStopped, is("UPDATE_IN_PROGRESS"), template)
}

func TestAStoppingRunFailsACreationPolicy(t *testing.T) {
	req := creating("AWS::AutoScaling::AutoScalingGroup", `{"AutoScalingGroupName": "g", "MinSize": 1, "MaxSize": 1}`)
	req.CreationPolicy = sdktest.Object(`{"ResourceSignal": {"Count": 1}}`)
	empty := exchange{"Describe*", "", "<AutoScalingGroups><member><DesiredCapacity>1</DesiredCapacity></member></AutoScalingGroups>"}
	script := []exchange{{"Create*", "", ""}, empty, empty, empty}

	if (dialogue{}).waitAfter(t, req, script...).OnlyReads {
		t.Error("the engine may leave the group unfinished")
	}
	if failure := (dialogue{stopping: true}).failureAfter(t, req, script...); failure.PhysicalID != "g" {
		t.Errorf("%v does not name the group", failure)
	}
}

func TestAStoppingRunReturnsTheTrafficOfACanary(t *testing.T) {
	req := updating("AWS::Lambda::Alias", "arn:aws:lambda:eu-west-1:111122223333:function:f:live", `{"FunctionVersion": "1"}`, `{"FunctionVersion": "2"}`)
	req.UpdatePolicy = sdktest.Object(`{"CodeDeployLambdaAliasUpdate": {"ApplicationName": "app", "DeploymentGroupName": "group"}}`)
	is := func(id, status string) exchange {
		return exchange{"GetDeployment", id, `{"deploymentInfo": {"status": "` + status + `", "rollbackInfo": {"rollbackDeploymentId": "d-2"}}}`}
	}
	none := exchange{"ListDeployments", "", "{}"}
	old := exchange{"GET", "", `{"FunctionVersion": "1"}`}

	// The traffic has moved completely, and CodeDeploy's own rollback fails.
	progress, err := dialogue{stopping: true}.play(t, req, none, old, exchange{"CreateDeployment", "", `{"deploymentId": "d-1"}`},
		is("d-1", "InProgress"), exchange{"StopDeployment", `d-1 "autoRollbackEnabled":true`, "{}"}, is("d-1", "Stopped"), is("d-2", "InProgress"),
		is("d-1", "Stopped"), is("d-2", "Failed"), exchange{"GET", "", `{"FunctionVersion": "2"}`}, exchange{"PUT", `"1" "AdditionalVersionWeights":{}`, "{}"}, old)
	if !progress.Stopped {
		t.Fatalf("the update has not stopped: %v", err)
	}
	if got := progress.Effective["FunctionVersion"]; got != "1" {
		t.Errorf("the state gets the version %v", got)
	}

	req.Stop = true
	runScript(t, req, provider.CodeStopped, none, old)
}

func TestTheDeleteOfAHandleSaysWhyItWaits(t *testing.T) {
	stack := "slipway-wait-" + strings.Repeat("0", 32)
	req := deleting("AWS::CloudFormation::WaitConditionHandle", "https://example.com/"+stack+"?Signature=secret", "")
	updating := exchange{"DescribeStacks", "", "<Stacks><member><StackName>" + stack + "</StackName><StackStatus>UPDATE_IN_PROGRESS</StackStatus></member></Stacks>"}

	got := dialogue{}.waitAfter(t, req, updating).Waiting
	if !strings.Contains(got, "`aws cloudformation cancel-update-stack --stack-name "+stack+" --region eu-west-1`") {
		t.Errorf("the wait says %q, want the command that ends it", got)
	}
}
