package runlog_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The documents have the fields and the words of release 0.5.0 or earlier, and must not change.

func decoded[T any](t *testing.T, fields string) (entry T) {
	t.Helper()
	if err := runlog.Decode("the entry", []byte(`{"v":1,"runId":"r","opId":"o","id":"e",`+fields+`}`), &entry); err != nil {
		t.Fatal(err)
	}
	return entry
}

func TestAnEntryWithoutCodesGetsThem(t *testing.T) {
	const cancelled = `"failure":{"summary":"the run was cancelled by ann"}`
	const missing = `"error":{"message":"the asset bucket b does not exist in account 1, region eu-west-1"}`
	const locked = `"diagnostics":[{"severity":"error","summary":"locked","next":"Pass --wait-for-lock."}]`

	for name, c := range map[string]struct{ got, want string }{
		"the failure of a run":      {decoded[runlog.Header](t, cancelled).Failure.Code, codes.Cancelled},
		"the failure in an event":   {decoded[runlog.Event](t, cancelled).Failure.Code, codes.Cancelled},
		"a diagnostic":              {decoded[runlog.Header](t, locked).Diagnostics[0].Code, codes.StackLocked},
		"the reason of a skip":      {decoded[runlog.Op](t, `"reason":"the run was cancelled"`).Code, codes.Cancelled},
		"the error of an asset":     {decoded[runlog.Event](t, `"type":"ASSET_FAILED",`+missing).Code, codes.AssetStorageMissing},
		"the error of a resource":   {decoded[runlog.Event](t, `"type":"RESOURCE_FAILED",`+missing).Code, ""},
		"an asset that was present": {decoded[runlog.Event](t, `"type":"ASSET_PUBLISHED","message":"already there"`).Code, codes.AlreadyPublished},
		"a stored code stays":       {decoded[runlog.Op](t, `"code":"own","reason":"the run was cancelled"`).Code, "own"},
	} {
		if c.got != c.want {
			t.Errorf("%s: the code is %q, want %q", name, c.got, c.want)
		}
	}
}

func TestAWaitWithoutAKindGetsOne(t *testing.T) {
	for waiting, want := range map[string]string{
		`{"reason":"it needs an approval"}`: runlog.ForApproval,
		`{"place":3}`:                       runlog.ForQueue,
		`{"for":"lock","place":1}`:          runlog.ForLock,
	} {
		if got := decoded[runlog.Header](t, `"waiting":`+waiting).Waiting.For; got != want {
			t.Errorf("%s waits for %q, want %q", waiting, got, want)
		}
	}
}

func TestARollbackWithoutAnOutcomeIsIncompleteIfItMayHaveLeftChanges(t *testing.T) {
	const warning = `"diagnostics":[{"severity":"warning","summary":"not reverted","logicalId":"Queue"}]`

	for name, c := range map[string]struct {
		fields string
		want   runlog.Rollback
	}{
		"it has ended without a warning": {`"result":"FAILED","epoch":1`, ""},
		"it has warned of a resource":    {`"result":"FAILED","epoch":1,` + warning, runlog.RollbackIncomplete},
		"it was interrupted":             {`"result":"FAILED","epoch":2`, runlog.RollbackIncomplete},
		"it was cancelled":               {`"result":"FAILED","failure":{"summary":"the run was cancelled"}`, runlog.RollbackIncomplete},
		"it has not ended":               {`"epoch":1,` + warning, ""},
		"its outcome is stored":          {`"result":"FAILED","rollback":"complete",` + warning, runlog.RollbackComplete},
	} {
		if got := decoded[runlog.Header](t, `"command":"deploy","phase":"rollback",`+c.fields).Rollback; got != c.want {
			t.Errorf("%s: the outcome is %q, want %q", name, got, c.want)
		}
	}
}
