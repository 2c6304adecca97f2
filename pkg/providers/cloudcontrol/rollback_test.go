package cloudcontrol

import (
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// modelOfUpdate returns the model that the handler gets for an update, or nil if no patch is sent.
func modelOfUpdate(t *testing.T, req provider.Request, live string) map[string]any {
	t.Helper()
	req.PhysicalID = "id"

	s := &scripted{event: event(types.OperationUpdate, types.OperationStatusSuccess, "id"), model: live}
	if _, err := with(s).Update(t.Context(), req); err != nil {
		t.Fatal(err)
	}
	if s.patch == "" {
		return nil
	}

	var patch []PatchOperation
	if err := format.Unmarshal([]byte(s.patch), &patch); err != nil {
		t.Fatal(err)
	}
	return apply(t, decoded(t, live), patch)
}

func TestTheRollbackOfADatabaseKeepsWhatRDSCannotRevert(t *testing.T) {
	for name, c := range map[string]struct{ typeName, attempted, earlier, live, want string }{
		"larger storage": {
			"DBInstance", `{"AllocatedStorage":"50","BackupRetentionPeriod":7}`, `{"AllocatedStorage":"20","BackupRetentionPeriod":3}`,
			`{"AllocatedStorage":"50","BackupRetentionPeriod":7}`, `{"AllocatedStorage":"50","BackupRetentionPeriod":3}`,
		},
		"nothing but larger storage": {"DBCluster", `{"AllocatedStorage":200}`, `{"AllocatedStorage":100}`, `{"AllocatedStorage":200}`, `null`},
		"a minor upgrade, without its parameter group": {
			"DBCluster", `{"EngineVersion":"16.4","DBClusterParameterGroupName":"b"}`, `{"EngineVersion":"16.3","DBClusterParameterGroupName":"a"}`,
			`{"Engine":"aurora-postgresql","EngineVersion":"16.4","DBClusterParameterGroupName":"b"}`,
			`{"Engine":"aurora-postgresql","EngineVersion":"16.4","DBClusterParameterGroupName":"a"}`,
		},
		"a major upgrade, with its groups": {
			"DBInstance", `{"EngineVersion":"8.4","DBParameterGroupName":"b","OptionGroupName":"b","MultiAZ":true}`,
			`{"EngineVersion":"8.0","DBParameterGroupName":"a","OptionGroupName":"a","MultiAZ":false}`,
			`{"Engine":"mysql","EngineVersion":"8.4.5","DBParameterGroupName":"b","OptionGroupName":"b","MultiAZ":true}`,
			`{"Engine":"mysql","EngineVersion":"8.4.5","DBParameterGroupName":"b","OptionGroupName":"b","MultiAZ":false}`,
		},
		"not the groups of a major upgrade that has failed": {
			"DBInstance", `{"EngineVersion":"17.1","DBParameterGroupName":"b"}`, `{"EngineVersion":"16.3","DBParameterGroupName":"a"}`,
			`{"Engine":"postgres","EngineVersion":"16.8","DBParameterGroupName":"b"}`, `{"Engine":"postgres","EngineVersion":"16.8","DBParameterGroupName":"a"}`,
		},
		"the version of a global cluster": {
			"GlobalCluster", `{"EngineVersion":"17.4","DeletionProtection":true}`, `{"EngineVersion":"16.4","DeletionProtection":false}`,
			`{"EngineVersion":"17.4","DeletionProtection":true}`, `{"EngineVersion":"17.4","DeletionProtection":false}`,
		},
		"not a new password": {"DBInstance", `{"MasterUserPassword":"q"}`, `{"MasterUserPassword":"p"}`, `{}`, `{"MasterUserPassword":"p"}`},
	} {
		t.Run(name, func(t *testing.T) {
			req := provider.Request{Type: "AWS::RDS::" + c.typeName, Previous: decoded(t, c.attempted), Properties: decoded(t, c.earlier), Undoing: true}

			if got := modelOfUpdate(t, req, c.live); !jsonvalue.Equal(got, decoded(t, c.want)) {
				t.Errorf("the handler gets %v, want %s", got, c.want)
			}
		})
	}
}

func TestADeployThatLowersTheStorageOfADatabaseIsLeftToRDS(t *testing.T) {
	const larger, smaller = `{"AllocatedStorage":"50"}`, `{"AllocatedStorage":"20"}`
	req := provider.Request{Type: "AWS::RDS::DBInstance", Previous: decoded(t, larger), Properties: decoded(t, smaller)}

	if got := modelOfUpdate(t, req, larger); !jsonvalue.Equal(got, decoded(t, smaller)) {
		t.Errorf("the handler gets %v, want %s", got, smaller)
	}
}

func TestARollbackReportsWhatItHasNotRestored(t *testing.T) {
	for name, c := range map[string]struct {
		typeName, attempted, earlier, live string
		want                               []string
		waits                              bool
	}{
		"an ignored revert":       {"Athena::WorkGroup", `{"State":"ENABLED"}`, disabled, `{"State":"ENABLED"}`, []string{"State"}, true},
		"an ignored removal":      {"Athena::WorkGroup", `{"Description":"new"}`, `{}`, `{"Description":"new"}`, []string{"Description"}, true},
		"a write-only property":   {"Amplify::App", `{"AccessToken":"t"}`, `{}`, `{}`, []string{"AccessToken"}, false},
		"not an irreversible one": {"RDS::GlobalCluster", `{"EngineVersion":"17.4"}`, `{"EngineVersion":"16.4"}`, `{"EngineVersion":"17.4"}`, nil, false},
	} {
		done, waited := updateUnheeded(t, provider.Request{Type: "AWS::" + c.typeName, Undoing: true}, c.attempted, c.earlier, c.live, nil)

		var got []string
		if done.NotInForce != nil {
			got = done.NotInForce.Properties
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %q is not restored, want %q", name, got, c.want)
		}
		if (waited >= time.Minute) != c.waits {
			t.Errorf("%s: the rollback has waited for %s", name, waited)
		}
	}
}
