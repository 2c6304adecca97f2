package codes_test

import (
	"encoding/json"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
)

// The documents have the words of release 0.5.0, and must not change.
func TestWhatAnEarlierReleaseHasStoredGetsItsCode(t *testing.T) {
	for stored, want := range map[string]string{
		`{"summary":"the run was cancelled by alice","detail":"it had not begun"}`:                 codes.Cancelled,
		`{"summary":"the run was not begun","detail":"its deployment ended before its turn came"}`: codes.NotBegun,
		`{"summary":"another run has changed the stack since this run was requested"}`:             codes.UnexpectedState,
		`{"summary":"an asset is neither published nor uploaded"}`:                                 codes.AssetOmitted,
		`{"summary":"the revert does not restore everything"}`:                                     codes.RevertDiffers,
		`{"summary":"not all warnings are listed: the run has 12 more"}`:                           codes.DiagnosticsOmitted,

		`{"summary":"the plan of stack Web is stale","detail":"the export Url has another value than in the plan"}`:                                  codes.OutsideValueChanged,
		`{"summary":"stack Web is locked","next":"Run the command again when the other run is done, or let it wait with --wait-for-lock 10m."}`:      codes.StackLocked,
		`{"summary":"Table (AWS::DynamoDB::Table) would be replaced and its data lost","next":"Pass --force-stateful-recreation if that is meant."}`: codes.DataLoss,
		`{"summary":"the asset bucket cdk-assets does not exist in account 123456789012, region eu-west-1"}`:                                         codes.AssetStorageMissing,

		`{"summary":"unknown resource type AWS::SQS::Queu"}`:       "",
		`{"code":"interrupted","summary":"the run was not begun"}`: "interrupted",
	} {
		var d diag.Diagnostic
		if err := json.Unmarshal([]byte(stored), &d); err != nil {
			t.Fatal(err)
		}
		if got := codes.Of(d); got != want {
			t.Errorf("%s has the code %q, want %q", stored, got, want)
		}
	}
}

func TestTheMessageOfAnEarlierOperationOrEventGetsItsCode(t *testing.T) {
	for message, want := range map[string]string{
		"nothing to change": codes.Unchanged,
		"already there":     codes.AlreadyPublished,
		"the run was cancelled before its turn came":                             codes.Cancelled,
		"its outcome is unknown, because the run has lost its lock":              codes.NotRepeated,
		"These stacks of that version are not deployed: Web.":                    codes.RevertLacksStacks,
		"it depends on Queue, which did not finish before the run was cancelled": "",

		"Lambda@Edge still has replicas of the function, and CloudFront takes hours to remove them":    codes.DeletePostponed,
		"Table would be replaced. Set the step's option forceStatefulRecreation. Start a new rollout.": codes.NeedsNewRollout,
		"asset Code: finding the region of bucket b: https response error StatusCode: 404":             codes.AssetStorageNotFound,
	} {
		if got := codes.OfMessage("", message); got != want {
			t.Errorf("%q has the code %q, want %q", message, got, want)
		}
	}
}
