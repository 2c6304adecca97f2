package services

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func availableInstance(more string) string {
	return "<DBInstances><DBInstance><DBInstanceStatus>available</DBInstanceStatus>" + more + "</DBInstance></DBInstances>"
}

func TestAChangeThatRDSGivesUpFailsTheUpdate(t *testing.T) {
	for _, c := range []struct{ property, from, to, live, want string }{
		{"DBInstanceClass", "small", "large", "small", "accepted the change of DBInstanceClass"},
		{"DBInstanceClass", "small", "large", "large", "<nil>"},
		{"MultiAZ", "false", "true", "false", "accepted the change of MultiAZ"},
		{"AllocatedStorage", "20", "30", "20", "accepted the change of AllocatedStorage"},
		{"AllocatedStorage", "20", "30", "100", "<nil>"},
	} {
		with := func(value string) string { return fmt.Sprintf(`{%q: %q}`, c.property, value) }
		req := updating("AWS::RDS::DBInstance", "d", with(c.from), with(c.to))
		_, err := sdktest.Operation{Types: setOf(req.Type), Request: req, Answer: func(call, _ string) (int, string) {
			return reply(call, availableInstance(fmt.Sprintf("<%s>%s</%[1]s>", c.property, c.live)))
		}}.Follow(t)
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s is %s after an update to %s: it ends with %v, want %s", c.property, c.live, c.to, err, c.want)
		}
	}
}

func TestAReadReplicaIsDeletedWithoutAFinalSnapshot(t *testing.T) {
	replica := exchange{"Describe*", "", availableInstance("<ReadReplicaSourceDBInstanceIdentifier>source</ReadReplicaSourceDBInstanceIdentifier>")}
	runScript(t, provider.Request{Type: "AWS::RDS::DBInstance", PhysicalID: "d", FinalSnapshot: "final"}, "",
		replica, exchange{"Delete*", "SkipFinalSnapshot=true !FinalDBSnapshotIdentifier", ""}, exchange{"Describe*", "", ""})
}

func TestDependentParametersAreSentInOneRequest(t *testing.T) {
	parameters := map[string]any{"character_set_server": "utf8mb4", "collation_server": "utf8mb4_bin"}
	for i := range 19 {
		parameters[fmt.Sprint("a", i)] = "1"
	}
	req := updating("AWS::RDS::DBParameterGroup", "g", `{}`, `{}`)
	req.Properties["Parameters"] = parameters
	var requests []string
	_, err := sdktest.Operation{Types: setOf(req.Type), Request: req, Answer: func(call, sent string) (int, string) {
		if call == "ModifyDBParameterGroup" {
			requests = append(requests, sent)
		}
		return reply(call, "<DBParameterGroups><DBParameterGroup></DBParameterGroup></DBParameterGroups>")
	}}.Follow(t)
	hasBoth := func(sent string) bool {
		return strings.Contains(sent, "character_set_server") && strings.Contains(sent, "collation_server")
	}
	if err != nil || len(requests) != 2 || !slices.ContainsFunc(requests, hasBoth) {
		t.Errorf("the requests are %v: %v", requests, err)
	}
}

func TestAClusterKeepsItsRemovedStorageType(t *testing.T) {
	req := updating(auroraClusterType, "d", `{"Engine": "aurora-mysql", "StorageType": "aurora-iopt1"}`, `{"Engine": "aurora-mysql"}`)

	if writes := writesOf(t, req, availableDBCluster("<StorageType>aurora-iopt1</StorageType>")); len(writes) > 0 {
		t.Errorf("the update sends %q, want no write", writes)
	}
}

func TestARollbackRestoresTheStandardStorageOfACluster(t *testing.T) {
	req := rollingBack(auroraClusterType, "d", `{"Engine": "aurora-mysql", "StorageType": "aurora-iopt1"}`, `{"Engine": "aurora-mysql"}`)
	req.Former = map[string]any{"StorageType": nil}

	databaseRequest(t, req, availableDBCluster("<StorageType>aurora-iopt1</StorageType>"), "StorageType=aurora !iopt1")
}

func TestAMisspeltParameterOfANewGroupIsNotRetried(t *testing.T) {
	req := creating("AWS::RDS::DBParameterGroup", `{"DBParameterGroupName": "g", "Description": "d", "Family": "postgres16", "Parameters": {"wrok_mem": "64"}}`)

	_, err := dialogue{}.play(t, req,
		exchange{"CreateDBParameterGroup", "", ""},
		exchange{"DescribeDBParameters", "", ""},
		exchange{"ModifyDBParameterGroup", "wrok_mem", xmlError("InvalidParameterValue Could not find parameter with name: wrok_mem")},
	)

	failure, failed := errors.AsType[*provider.Error](err)
	if !failed {
		t.Fatalf("the create ends with %v, want RDS's error", err)
	}
	if provider.MayPass(failure) {
		t.Errorf("the engine would retry %v", err)
	}
}
