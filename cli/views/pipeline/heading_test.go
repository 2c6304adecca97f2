package pipeline

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func watched(s eventlog.Summary) Report {
	s.ID = "r1"
	return Report{Rollout: &views.RolloutDocument{Summary: s}}
}

func ended(result runlog.Result, reason string) Report {
	failure := &rollout.Data{Reason: spec.Failf(reason, "").Reason}
	return watched(eventlog.Summary{Status: string(result), FinishedAt: at(9), Failure: failure})
}

func waitingForItsRun(environment string) Report {
	wait := &eventlog.RunWait{RunID: "d", Environment: environment, For: runlog.ForApproval}
	return watched(eventlog.Summary{Status: eventlog.Running, RunWait: wait})
}

func TestAReportCountsOnlyThePlansThatItHas(t *testing.T) {
	for name, test := range map[string]struct {
		report  Report
		heading string
	}{
		"an empty plan":       {Report{Plans: []plan.StackView{}}, ": no changes, 0 unchanged"},
		"no plan":             {Report{}, ""},
		"an error":            {Report{Problems: diag.Errorf("no app", "")}, ": FAILED"},
		"a detached run":      {Report{Detached: "d"}, ": STARTED"},
		"an approval step":    {watched(eventlog.Summary{Status: eventlog.Waiting, Approval: &rollout.Data{}}), ": NEEDS APPROVAL"},
		"a rule's approval":   {waitingForItsRun("production"), ": NEEDS APPROVAL"},
		"a finished rollout":  {watched(eventlog.Summary{Status: string(runlog.ResultSucceeded), FinishedAt: at(9)}), ": SUCCEEDED"},
		"a failed rollout":    {ended(runlog.ResultFailed, "alarm_fired"), ": FAILED"},
		"a cancelled rollout": {ended(runlog.ResultFailed, codes.Cancelled), ": CANCELLED"},
		"a superseded one":    {ended(runlog.ResultPartial, codes.Superseded), ": SUPERSEDED"},
	} {
		t.Run(name, func(t *testing.T) {
			r := test.report
			r.Command = "slipway"

			for _, text := range []string{r.Summary(SummaryLimit), r.Comment(false)} {
				if want := "\n### slipway" + test.heading + "\n"; !strings.Contains(text, want) {
					t.Errorf("want the heading %q in:\n%s", want, text)
				}
			}
		})
	}
}

func TestTheSummaryOfARolloutEscapesTheNameOfAnEnvironment(t *testing.T) {
	plain := waitingForItsRun("plain")
	special := waitingForItsRun(specialCharacters)

	want, _ := rendered(t, plain.Summary(SummaryLimit))
	got, text := rendered(t, special.Summary(SummaryLimit))
	if !slices.Equal(got, want) {
		t.Errorf("elements %v of:\n%s", got, text)
	}
}

func TestJUnitPassesOnlyAPlanThatExists(t *testing.T) {
	for want, r := range map[string]Report{`skipped="0"`: {Plans: []plan.StackView{}}, `skipped="1"`: {}} {
		var junit strings.Builder
		if err := r.JUnit(&junit, checkout); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(junit.String(), want) {
			t.Errorf("want %s in:\n%s", want, &junit)
		}
	}
}
