package intrinsic

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

// This file applies the limits of package budget to an evaluation.
//
// evaluation.value counts every expression that it visits, and evaluation.function measures and counts every result. A newly added
// intrinsic function is therefore subject to the limits automatically. The exception is a function whose result can be much larger than
// its arguments: it must call evaluation.withinLimit before allocating the result.

const (
	// longPath is a threshold for the length of an expression's path, such as "Properties.Role". Evaluation has a limit on its total work,
	// and a path counts toward that limit only if it is longer than this. The fixed charge for each value (budget.PerValue) covers shorter
	// paths.
	longPath = 256
	// perDiagnostic is the amount that each reported problem adds to an evaluation's work count, in bytes. The work is limited, so the list
	// of problems stays short enough to print.
	perDiagnostic = 4 << 10
	// keptDiagnostics is the maximum number of other diagnostics that are reported along with the error for an exceeded limit.
	keptDiagnostics = 3
)

// sized wraps the result of an intrinsic function together with a size. It is used where measuring the result would underestimate the size.
// For example, a string with an unknown part becomes a single Unknown, but the real string will be at least as long as its parts.
// evaluation.function unwraps the value.
type sized struct {
	value any
	size  budget.Size
}

// atLeast returns the result of a string function that can't be evaluated because an operand is unknown or invalid. For an unknown operand,
// the result records that the string will have at least n bytes, so that the size limit can still be checked.
func atLeast(n int, blocked any) any {
	u, ok := blocked.(Unknown)
	if !ok {
		return blocked
	}
	return sized{u, budget.Size{Bytes: n, Values: 1 + len(u.Refs)}}
}

// spend adds n bytes to the work that this evaluation has done. It returns false once a limit has been exceeded, and the evaluation must
// then stop.
func (e *evaluation) spend(n int, path string) bool {
	if !e.stopped && !e.work.Spend(n) {
		e.stop(budget.TooMuchWork(property(path)))
	}
	return !e.stopped
}

// withinLimit reports whether the evaluation may go on with a value of this size.
func (e *evaluation) withinLimit(size budget.Size, path string) bool {
	if !e.stopped && !size.Fits() {
		e.stop(budget.TooLarge(property(path)))
	}
	return !e.stopped
}

// stop records the error for an exceeded size or work limit. After that, every expression evaluates to the placeholder failed{}, and no
// more problems are reported.
func (e *evaluation) stop(d diag.Diagnostic) {
	e.diags = append(e.diags[:min(len(e.diags), keptDiagnostics)], d)
	e.stopped = true
}

// property cuts an expression's path off before its first intrinsic function, so "Properties.Role.Fn::Join" becomes "Properties.Role". The
// rest of the path could contain thousands of nested functions.
func property(path string) string {
	for rest := path; ; {
		before, after, found := strings.Cut(rest, ".Fn::")
		if !found {
			return strings.TrimSuffix(path, ".Ref")
		}
		if !strings.HasPrefix(after, "ForEach::") {
			return path[:len(path)-len(rest)+len(before)]
		}
		rest = after
	}
}

// escapes returns the number of bytes that JSON escaping adds to the strings and keys of a value.
func escapes(v any) (n int) {
	count := func(text string) {
		for _, r := range text {
			switch {
			case r == '"', r == '\\', r == '\b', r == '\f', r == '\n', r == '\r', r == '\t':
				n++
			case r < ' ':
				n += len(`\u0000`) - 1
			case r == '\u2028', r == '\u2029':
				n += len(`\u2028`) - len("\u2028")
			}
		}
	}
	for key := range jsonvalue.Keys(v) {
		count(key)
	}
	for leaf := range jsonvalue.Leaves(v) {
		text, _ := leaf.(string)
		count(text)
	}
	return n
}
