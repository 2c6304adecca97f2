package runstore

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Everybody who lists or follows runs reads their headers and events. On a control plane those must also fit a DynamoDB item, because
// callers can't read the state bucket, where larger ones go.
const (
	// maxDiagnosticBytes limits the JSON of a header's diagnostics. It leaves room in the item for an audit record of 500 stacks.
	maxDiagnosticBytes = 128 << 10
	// maxTextBytes limits one message.
	maxTextBytes = 16 << 10
)

// UpdateHeader stores a header, and shortens its failure and its diagnostics if they are too long.
func (r Runs) UpdateHeader(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	h.Failure = boundedFailure(h.Failure)
	h.Diagnostics = boundedDiagnostics(h.Diagnostics)
	return r.Store.UpdateHeader(ctx, h)
}

func boundedEvent(e runlog.Event) runlog.Event {
	e.Message = clipText(e.Message)
	e.Advised = e.Advised.In(e.Message)
	e.Failure = boundedFailure(e.Failure)
	if e.Error != nil {
		short := *e.Error
		short.Message = clipText(short.Message)
		short.Advised = short.Advised.In(short.Message)
		e.Error = &short
	}
	return e
}

func boundedFailure(f *runlog.Failure) *runlog.Failure {
	if f == nil {
		return nil
	}
	short := *f
	short.Summary = clipText(f.Summary)
	short.Detail = clipText(f.Detail)
	short.Advised = f.Advised.In(short.Summary, short.Detail)
	return &short
}

func clipText(text string) string { return texts.Clip(text, maxTextBytes) }

// boundedDiagnostics returns as many diagnostics as fit, in their order, and then the number of the others. Errors take precedence over
// warnings, and the stacks take turns, so that one stack's errors don't hide that another stack has one. The result can be extended and
// bounded again.
func boundedDiagnostics(all diag.Diagnostics) diag.Diagnostics {
	if len(all) == 0 || encodedSize(all) <= maxDiagnosticBytes {
		return all
	}
	type candidate struct {
		diag.Diagnostic
		position, turn int
	}
	var candidates []candidate
	omitted := map[diag.Severity]int{}
	turns := map[[2]string]int{}
	for i, d := range all {
		if n := omittedCount(d); n > 0 {
			omitted[d.Severity] += n
			continue
		}
		for _, text := range []*string{&d.Summary, &d.Detail, &d.Path, &d.Next} {
			*text = clipText(*text)
		}
		d = d.Advising(nil)
		key := [2]string{string(d.Severity), d.Stack}
		turns[key]++
		turn := turns[key]
		if d.Severity != diag.Error {
			turn += len(all)
		}
		candidates = append(candidates, candidate{d, i, turn})
	}
	slices.SortStableFunc(candidates, func(a, b candidate) int { return cmp.Compare(a.turn, b.turn) })
	room := maxDiagnosticBytes - 1<<10 // The rest is for the numbers of omitted diagnostics.
	var kept []candidate
	for _, c := range candidates {
		if room -= encodedSize(c.Diagnostic) + len(","); room >= 0 {
			kept = append(kept, c)
		} else {
			omitted[c.Severity]++
		}
	}
	slices.SortFunc(kept, func(a, b candidate) int { return cmp.Compare(a.position, b.position) })
	var out diag.Diagnostics
	for _, c := range kept {
		out = append(out, c.Diagnostic)
	}
	for _, severity := range []diag.Severity{diag.Error, diag.Warning} {
		if n := omitted[severity]; n > 0 {
			out = append(out, diag.Diagnostic{
				Severity: severity, Code: codes.DiagnosticsOmitted, Summary: fmt.Sprintf("not all %ss are listed: the run has %d more", severity, n),
				Next: "Resolve the listed ones, or select fewer stacks, to see the others.",
			})
		}
	}
	return out
}

// omittedCount returns how many omitted diagnostics d stands for, or 0 if it is an ordinary one.
func omittedCount(d diag.Diagnostic) int {
	if d.Code != codes.DiagnosticsOmitted {
		return 0
	}
	n, _ := strconv.Atoi(strings.TrimFunc(d.Summary, func(r rune) bool { return !unicode.IsDigit(r) })) // The summary has only this number.
	return n
}

func encodedSize(v any) int {
	body, _ := json.Marshal(v) // Diagnostics have only strings, numbers and booleans.
	return len(body)
}
