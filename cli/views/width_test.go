package views

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// printedAt returns what show prints to a terminal of the given width, or to a pipe if the width is 0.
func printedAt(width int, show func(*Streams)) string {
	var out strings.Builder
	to := Stream{Writer: &out, Terminal: width > 0, Size: func() (int, int) { return width, 24 }}
	show(&Streams{Out: to, Err: to})
	return out.String()
}

func TestAStreamWrapsWhatAViewPrints(t *testing.T) {
	const arn = "arn:aws:iam::111122223333:role/slipway-execution-slipway"
	for text, want := range map[string]string{
		"The state of the stack was written, and nothing else.\n": "The state of the stack was written, and\n  nothing else.\n",
		"03:04:05  created Shop/Worker/ServiceRole in 0.1 s\n":    "03:04:05  created\n          Shop/Worker/ServiceRole in\n          0.1 s\n",
		"It has the role " + arn + "\n":                           "It has the role\n  " + arn + "\n",
		"  slipway rollback OrdersService --local --yes\n":        "  slipway rollback OrdersService --local --yes\n",
	} {
		show := func(s *Streams) {
			if n, err := fmt.Fprint(s.Out, text); n != len(text) || err != nil {
				t.Errorf("%q: wrote %d bytes: %v", text, n, err)
			}
		}
		if got := printedAt(40, show); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := printedAt(0, show); got != text {
			t.Errorf("a pipe got %q, want %q", got, text)
		}
	}
}

func TestAQuestionLeavesRoomForItsAnswer(t *testing.T) {
	got := printedAt(40, func(s *Streams) {
		s.In = strings.NewReader("y\n")
		if yes, err := s.Approve(t.Context(), "Deploy these changes?", nil); !yes || err != nil {
			t.Errorf("got %t and error %v", yes, err)
		}
	})
	if want := "Deploy these changes?\n  [y/N] (d: details) "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDataIsNeverWrapped(t *testing.T) {
	long := strings.Repeat("some words ", 10) + "end"
	for name, show := range map[string]func(*Streams) error{
		"JSON":         func(s *Streams) error { return WriteJSON(s.Out, long) },
		"a JSON line":  func(s *Streams) error { return writeJSONLine(s.Out, long) },
		"a file":       func(s *Streams) error { return WriteStored(s.Out, []byte(long)) },
		"one output":   func(s *Streams) error { return s.OutputValue(long) },
		"all outputs":  func(s *Streams) error { s.Outputs(map[string]any{"Name": long}, "  "); return nil },
		"a log event":  func(s *Streams) error { return s.Log(LogEntry{Message: long}, false) },
		"an app's log": func(s *Streams) error { _, err := fmt.Fprintln(s.Passthrough(), long); return err },
	} {
		got := printedAt(40, func(s *Streams) {
			if err := show(s); err != nil {
				t.Fatal(err)
			}
		})
		if !strings.Contains(got, long) {
			t.Errorf("%s was changed:\n%s", name, got)
		}
	}
}

func TestAVariableSetsTheWidthOfAPipe(t *testing.T) {
	file, err := os.Create(t.TempDir() + "/out")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for value, want := range map[string]int{"": 0, "72": 72, "-1": 0, "wide": 0} {
		s := NewStreams(file, file, file, func(name string) string { return map[string]string{"SLIPWAY_COLUMNS": value, "COLUMNS": "50"}[name] })
		if s.Out.Width() != want || s.Err.Width() != want {
			t.Errorf("%q gives the widths %d and %d, want %d", value, s.Out.Width(), s.Err.Width(), want)
		}
	}
}

func TestAStateIsReadableAtAnyWidth(t *testing.T) {
	resources := []RecordResource{
		{
			LogicalID: "Incoming1ED1B7CF", ConstructPath: "OrdersService/Incoming/Resource", Type: "AWS::SQS::Queue",
			PhysicalID: "https://sqs.us-east-1.amazonaws.com/123456789012/OrdersService-Incoming1ED1B7CF-7f0eb34ad728",
		},
		{
			LogicalID: "WorkerServiceRole8543584E", ConstructPath: "OrdersService/Worker/ServiceRole/Resource", Type: "AWS::IAM::Role",
			PhysicalID: "OrdersService-WorkerServiceRole8543584E-ff4d3add6c25",
		},
		{LogicalID: "WithoutPath", Type: "AWS::Athena::WorkGroup", PhysicalID: "group", ProvisionedBy: "cc-api"},
	}
	var all strings.Builder
	for _, c := range []struct {
		width   int
		verbose bool
	}{{0, false}, {160, false}, {80, false}, {80, true}, {40, false}} {
		fmt.Fprintf(&all, "--- %+v\n%s", c, printedAt(c.width, func(s *Streams) {
			s.Verbose = c.verbose
			s.Record(StateEntry{Stack: "OrdersService", Region: "us-east-1", LastModified: at(0)}, resources, nil)
		}))
	}
	golden.Check(t, "testdata/state.golden", all.String())
}

func TestEventsIncludeWhatOnlyAResultReports(t *testing.T) {
	got := printedAt(0, func(s *Streams) {
		s.EventTree("shop", []runlog.Event{
			{Type: runlog.Drifted, Time: at(0), RunID: "s1", Stack: "shop", LogicalID: "Jobs", Action: "modified", Message: "DelaySeconds"},
			{Type: runlog.DriftChecked, Time: at(0), RunID: "s1", Stack: "shop", Message: "1 modified"},
			{Type: runlog.RunFinished, Time: at(0), RunID: "d1", Command: "drift", Result: runlog.ResultFailed, Failure: &runlog.Failure{Summary: "no role"}},
		})
	})
	const want = "03:04:05  drifted (modified) Jobs: DelaySeconds\n03:04:05  checked stack shop: 1 modified\n03:04:05  FAILED drift: no role\n"
	if got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}
