// Package budget limits the cost of evaluating a template. A few nested intrinsic functions that each repeat their argument can produce a
// value of any size. The size of a template therefore says nothing about the memory and time needed to evaluate it.
//
// There are two limits. No value may be larger than limits.Value, and one pass over a template may not do more work than
// limits.Evaluation. Both limits count bytes rather than elapsed time, so a template gets the same result on every machine.
package budget

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

const (
	// PerValue is the fixed overhead, in bytes, that is counted for every string, number, list and object. It approximates the memory used by
	// one list item.
	PerValue = 32
	// perReference is the number of values that one dynamic reference ({{resolve:…}}) counts as in Size.Values. It is the number of fields
	// that a parsed reference has.
	perReference = 8
)

// Size measures a template value as if it were serialized. A part that occurs several times is counted each time, even if all occurrences
// share the same memory. That reflects the cost of later copying, comparing and serializing the value.
type Size struct {
	// Bytes is the length of all strings, numbers and keys.
	Bytes int
	// Values is the number of strings, numbers, lists and objects.
	Values int
}

// Text returns the Size of a string that is n bytes long.
func Text(n int) Size { return Size{Bytes: n, Values: 1} }

// Add adds another size.
func (s *Size) Add(other Size) {
	s.Bytes += other.Bytes
	s.Values += other.Values
}

// Total returns the size in bytes, including the PerValue overhead. The limits apply to this number.
func (s Size) Total() int { return s.Bytes + PerValue*s.Values }

// Fits reports whether the size is within the limit for a single value.
func (s Size) Fits() bool { return s.Total() <= limits.Value }

// Measure returns the size of a value. To bound its own work, it stops counting once the size exceeds the limit.
func Measure(v any) Size {
	var s Size
	s.measure(v)
	return s
}

func (s *Size) measure(v any) (fits bool) {
	s.Values++
	switch v := v.(type) {
	case string:
		s.Bytes += len(v)
		s.Values += perReference * strings.Count(v, "{{resolve:")
	case json.Number:
		s.Bytes += len(v)
	case []any:
		for _, item := range v {
			if !s.measure(item) {
				return false
			}
		}
	case map[string]any:
		for key, item := range v {
			s.Bytes += len(key)
			if !s.measure(item) {
				return false
			}
		}
	default:
		// A value that is not known until the deploy counts as one byte. Otherwise a template could repeat it without ever reaching the
		// limit.
		s.Bytes++
	}
	return s.Fits()
}

// Work measures the effort of evaluating a template once, as the number of bytes processed. The zero value is ready to use, and it is safe
// for concurrent use.
type Work struct{ spent atomic.Int64 }

// Spend adds n bytes to the work done, and reports whether the total is still within limits.Evaluation. Once it has returned false, all
// later calls return false too.
func (w *Work) Spend(n int) bool { return w.spent.Add(int64(n)) <= limits.Evaluation }

// TooLarge returns the error for a template value that exceeds limits.Value. path locates the value in the template.
func TooLarge(path string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Error, Code: codes.ValueTooLarge, Path: path, Summary: "the value is too large",
		Detail: fmt.Sprintf("it would exceed the limit of %d MiB for one value", limits.Value>>20),
		Next:   "Look for functions that repeat a value many times. Store large content in S3 and pass its location.",
	}
}

// TooMuchWork returns the error for a template whose evaluation exceeds limits.Evaluation. path is the place in the template at which the
// limit was reached.
func TooMuchWork(path string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Error, Code: codes.TemplateTooComplex, Path: path, Summary: "the template takes too much work to evaluate",
		Detail: fmt.Sprintf("the values computed up to this point exceed the limit of %d MiB for one template", limits.Evaluation>>20),
		Next:   "Look for large values that are used many times and for mappings that refer to themselves, or split the stack.",
	}
}

// TooMuchNested returns the error for a stack whose nested stacks together exceed limits.NestedValues. logicalID is the
// nested stack that crossed the limit.
func TooMuchNested(parent, logicalID string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Error, Code: codes.NestedStacksTooLarge, Stack: parent, LogicalID: logicalID, Summary: "the nested stacks are too large",
		Detail: fmt.Sprintf("their properties and outputs together exceed the limit of %d MiB", limits.NestedValues>>20),
		Next:   "Look for large values that are used many times, or deploy some of the nested stacks as stacks of their own.",
	}
}

// Message returns the text of err. If err reports an exceeded limit, Message appends the advice on how to fix the template. Use it where
// only one string can be shown, such as in the error message of a failed operation.
func Message(err error) string {
	if exceeded := Exceeded(diag.From(err)); exceeded != nil {
		return err.Error() + ". " + exceeded[0].Next
	}
	return err.Error()
}

// Exceeded returns the diagnostics that report an exceeded limit, with their severity set to error. If there are any, the caller should
// stop evaluating the template. The caller must not treat the value as merely unknown until deploy time.
func Exceeded(ds diag.Diagnostics) (found diag.Diagnostics) {
	for _, d := range ds {
		if d.Code == codes.ValueTooLarge || d.Code == codes.TemplateTooComplex || d.Code == codes.NestedStacksTooLarge {
			d.Severity = diag.Error
			found = append(found, d)
		}
	}
	return found
}
