package command

import (
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestARunWhoseOutputsWereNotReportedDoesNotExitWithZero(t *testing.T) {
	for name, c := range map[string]struct {
		result runlog.Result
		code   string
		want   error
	}{
		"a success":       {runlog.ResultSucceeded, codes.ReportFailed, exitError{ExitPartial}},
		"a failure":       {runlog.ResultFailed, codes.ReportFailed, exitError{ExitFailed}},
		"another warning": {runlog.ResultSucceeded, codes.NotChecked, nil},
	} {
		got := exitAfter(c.result, diag.Diagnostics{{Severity: diag.Warning, Code: c.code}})

		if !errors.Is(got, c.want) {
			t.Errorf("%s: got %#v, want %#v", name, got, c.want)
		}
	}
}
