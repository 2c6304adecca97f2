package intrinsic

import (
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/budget"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// This file applies the limits of package budget to an evaluation.
//
// evaluation.value counts every expression that it visits, and evaluation.function measures and counts every result, so a new
// function is bounded without doing anything. Only a function whose result can be much larger than its arguments has to call
// admit itself, before it allocates the result.

const (
	// longPath is the length up to which building the path of an expression is covered by budget.PerValue.
	longPath = 256
	// perDiagnostic is what reporting a problem costs, in bytes. It keeps the list of problems short enough to print.
	perDiagnostic = 4 << 10
	// keptDiagnostics is how many other problems are reported together with an exceeded limit.
	keptDiagnostics = 3
)

// sized is what a function returns when measuring its result would give too small a size: a string with an unknown part is
// Unknown as a whole, but it is at least as long as its parts. evaluation.function unwraps it.
type sized struct {
	value any
	size  budget.Size
}

// atLeast returns the result of a function that has an unknown or failed operand, and whose string will have at least n bytes.
func atLeast(n int, blocked any) any {
	u, ok := blocked.(Unknown)
	if !ok {
		return blocked
	}
	return sized{u, budget.Size{Bytes: n, Values: 1 + len(u.Refs)}}
}

// spend counts n bytes of work. It reports whether the evaluation may go on.
func (e *evaluation) spend(n int, path string) bool {
	if !e.stopped && !e.work.Spend(n) {
		e.stop(budget.TooMuchWork(property(path)))
	}
	return !e.stopped
}

// admit reports whether the evaluation may go on with a value of this size.
func (e *evaluation) admit(size budget.Size, path string) bool {
	if !e.stopped && !size.Fits() {
		e.stop(budget.TooLarge(property(path)))
	}
	return !e.stopped
}

// stop reports an exceeded limit. From then on every expression evaluates to failed, and nothing more is reported.
func (e *evaluation) stop(d diag.Diagnostic) {
	e.diags = append(e.diags[:min(len(e.diags), keptDiagnostics)], d)
	e.stopped = true
}

// property cuts a path before its first function. The rest can be thousands of functions long.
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

// escapes is how many bytes escaping adds to the strings and keys of a value in JSON.
func escapes(v any) (n int) {
	switch v := v.(type) {
	case string:
		for _, r := range v {
			switch {
			case r == '"', r == '\\', r == '\b', r == '\f', r == '\n', r == '\r', r == '\t':
				n++
			case r < ' ':
				n += len(`\u0000`) - 1
			case r == '\u2028', r == '\u2029':
				n += len(`\u2028`) - len("\u2028")
			}
		}
	case []any:
		for _, x := range v {
			n += escapes(x)
		}
	case map[string]any:
		for k, x := range v {
			n += escapes(k) + escapes(x)
		}
	}
	return n
}
