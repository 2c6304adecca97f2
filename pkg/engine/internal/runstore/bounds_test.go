package runstore

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestDiagnosticsAreBoundedAndCounted(t *testing.T) {
	many := func(severity diag.Severity, stack string, n int) (list diag.Diagnostics) {
		for i := range n {
			list = append(list, diag.Diagnostic{Severity: severity, Stack: stack, Summary: fmt.Sprint("problem ", i), Detail: strings.Repeat("<", 100)})
		}
		return list
	}
	if few := many(diag.Error, "a", 50); !slices.EqualFunc(boundedDiagnostics(few), few, diag.Diagnostic.Equal) {
		t.Error("a short list was changed")
	}
	got := boundedDiagnostics(slices.Concat(many(diag.Warning, "a", 500), many(diag.Error, "a", 900), many(diag.Error, "b", 1)))
	got = boundedDiagnostics(append(got, many(diag.Warning, "b", 40)...))
	counts := map[diag.Severity]int{}
	for _, d := range got {
		counts[d.Severity] += max(omittedCount(d), 1)
	}
	if counts[diag.Error] != 901 || counts[diag.Warning] != 540 || encodedSize(got) > maxDiagnosticBytes {
		t.Errorf("the list stands for %v in %d bytes, want 901 errors and 540 warnings within the limit", counts, encodedSize(got))
	}
	if first := got[0]; first.Severity != diag.Error || first.Summary != "problem 0" || got[len(got)-3].Stack != "b" {
		t.Errorf("the list begins with %v and ends with %v, want the first errors of both stacks", first, got[len(got)-3:])
	}
}

func TestOneLongMessageIsShortened(t *testing.T) {
	long := strings.Repeat("é", 300_000)
	if got := boundedDiagnostics(diag.Errorf("refused", long)); len(got) != 1 || got[0].Summary != "refused" || encodedSize(got) > maxDiagnosticBytes {
		t.Errorf("got %d diagnostics in %d bytes, want one within the limit", len(got), encodedSize(got))
	}
	e := runlog.Event{Message: long, Error: &runlog.OpError{Message: long}, Failure: &runlog.Failure{Detail: long}}
	if size := encodedSize(boundedEvent(e)); size > 4*maxTextBytes || e.Error.Message != long {
		t.Errorf("the event has %d bytes, and the operation's error has %d, want only the event shortened", size, len(e.Error.Message))
	}
}

func TestACommandThatIsCutOffIsNotStoredAsData(t *testing.T) {
	long := diag.Slipway("state rm", strings.Repeat("x", maxDiagnosticBytes))
	message := diag.Say("Run ", diag.Slipway("doctor"), " or ", long)
	event := boundedEvent(runlog.Event{
		Message: message.Plain, Advised: message.Advised,
		Error:   &runlog.OpError{Message: message.Plain, Advised: message.Advised},
		Failure: &runlog.Failure{Detail: message.Plain, Advised: message.Advised},
	})

	for name, advised := range map[string]diag.Advised{
		"an event":     event.Advised,
		"an error":     event.Error.Advised,
		"a failure":    event.Failure.Advised,
		"a diagnostic": boundedDiagnostics(diag.Diagnostics{{Severity: diag.Error}}.WithNext(message))[0].Advised,
	} {
		if len(advised) != 1 || advised[0].Path != "doctor" {
			t.Errorf("%s has %d commands, want only the one that its text still has", name, len(advised))
		}
	}
}
