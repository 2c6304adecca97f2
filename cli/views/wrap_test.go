package views

import (
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestNoWidthTruncatesOrOverflows(t *testing.T) {
	show := func(s *Streams) {
		s.Plan(s.Out, bigPlan(), Detail)
		s.EventTree("", sampleDeployEvents())
		s.Failures(sampleDeployEvents()[11:12])
		s.Notice("%s", strings.Repeat("a notice ", 30))
		s.Diagnostics(diag.Diagnostics{{Summary: strings.Repeat("名前", 50), Detail: strings.Repeat("why not ", 30) + "\nand more", Stack: "shop"}})
	}
	piped, whole, _ := buffers()
	piped.Err = piped.Out
	show(piped)
	for _, width := range []int{2, 3, 7, 20, 33, 40, 61, 79, 80, 120, 200} {
		v := newTerminal(t, width, 50)
		to := v.stream()
		to.Color = width%2 == 0
		show(&Streams{Out: to, Err: to})
		if v.wrapped > 0 || withoutWhitespace(v.text()) != withoutWhitespace(whole.String()) {
			t.Errorf("width %d, %d lines too wide:\n%s", width, v.wrapped, cmp.Diff(withoutWhitespace(whole.String()), withoutWhitespace(v.text())))
		}
	}
}

func TestCommandsAndLinksCanBeCopied(t *testing.T) {
	got := wrap("Go back: `slipway rollback shop --local` or see https://example.com/a/long/way/down now", 20, 2)
	if want := "Go back:\n  `slipway rollback shop --local`\n  or see\n  https://example.com/a/long/way/down\n  now"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestALongWordStaysBesideItsLabel(t *testing.T) {
	key := strings.Repeat("k", 31)
	got := wrap("  why:   "+key+"ey is damaged", 40, 9)
	if want := "  why:   " + key + "\n         ey is damaged"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPlansAndEventsShowConstructPathsAndKeepTheirColumns(t *testing.T) {
	in := func(path string) construct.Origin {
		return construct.Origin{ConstructPath: "Shop/" + path + "/Resource"}
	}
	changes := []diff.Change{
		{LogicalID: "JobsDF1CC2D4", Type: "AWS::SQS::Queue", Action: diff.ActionCreate, Origin: in("Jobs")},
		{LogicalID: "WorkerServiceRole2130CC7F", Type: "AWS::IAM::Role", Action: diff.ActionUpdate, Origin: in("Worker/ServiceRole\x1b[2J")},
		{LogicalID: "CustomS3AutoDeleteObjectsCustomResourceProviderHandler9D90184F", Type: "AWS::Lambda::Function", Action: diff.ActionDelete},
	}
	var events []runlog.Event
	for _, c := range changes {
		e := resource(runlog.OpDone, 1, c.LogicalID, c.Type, string(c.Action))
		e.Origin = c.Origin
		events = append(events, e)
	}
	var all strings.Builder
	for _, width := range []int{0, 80, 120} {
		v := newTerminal(t, 300, 24)
		to := Stream{Writer: v, Terminal: width > 0, Size: func() (int, int) { return width, 24 }}
		s := &Streams{Out: to, Err: to, Live: to.Terminal}
		s.Plan(to, []plan.StackView{{Stack: "shop", Region: "eu-west-1", Changes: changes}}, Summary)
		view := s.Progress("", Expectation{"shop": 3}, nil)
		view.Events(events)
		view.Finish()
		s.EventTree("", append(events, runEvent(runlog.PlannedMore, 0, "s1")))
		all.WriteString(v.text() + "---\n")
	}
	golden.Check(t, "testdata/paths.golden", all.String())
}

func TestQuietAndVerboseProgress(t *testing.T) {
	s, _, log := buffers()
	for _, quiet := range []bool{true, false} {
		s.Quiet, s.Verbose = quiet, !quiet
		events := sampleDeployEvents()
		events[6].PhysicalID = "shop-queue-1"
		view := s.Progress("Deploying shop", nil, nil)
		view.Events(events)
		if len(view.Failures()) != 1 {
			t.Errorf("quiet %t: the failures are %v", quiet, view.Failures())
		}
		log.WriteString("---\n")
	}
	golden.Check(t, "testdata/manners.golden", log.String())
}

func TestTheApprovalPromptCanShowDetails(t *testing.T) {
	for typed, want := range map[string]bool{"d\ny\n": true, "details\nd\n": false} {
		s, _, errs := buffers()
		s.In = iotest.OneByteReader(strings.NewReader(typed))
		if yes, err := s.Approve(t.Context(), "Deploy?", bigPlan()); err != nil || yes != want || !strings.Contains(errs.String(), `TableName: "t"`) {
			t.Errorf("input %q: got %t and error %v, want %t after the plan's details:\n%s", typed, yes, err, want, errs)
		}
	}
}
