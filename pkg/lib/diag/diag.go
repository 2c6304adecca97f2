// Package diag defines one structure for errors and warnings, so that every part of Slipway reports them the same way.
//
// A diagnostic says what happened (Summary), why (Detail), where (Stack, LogicalID, Path) and what to do next (Next). It may name a
// property but never contains a property's value.
//
// # Advice
//
// A command that a message advises has to work as printed, in the reader's mode and with the reader's app. Only the views know those, so
// the command travels as data beside the text. Never spell it in a string. Build a [Command], and pass it as a part of the message:
//
//	destroy := diag.Slipway("destroy").On(stack).Flags("--from-state")
//	d = d.WithNext("If you need nothing in it, run ", destroy, ".")
//	streams.Notice("Follow it with %s.", diag.Slipway("runs watch", runID))
//
// The text then has the command in backquotes, and [Advised] has its data. A function that returns a part of a message returns a [Text],
// which [Say] and [Join] build. A stored message has a field "advised" beside its text. Whoever copies the text copies that field too, as
// [Diagnostic.NextText] does. An error keeps its commands when it is wrapped with %w, and when it is a part of Say.
package diag

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
)

// Severity says whether a diagnostic is an error or a warning.
type Severity string

const (
	// Error stops the command before anything is changed.
	Error Severity = "error"
	// Warning is shown to the user, but does not stop the command.
	Warning Severity = "warning"
)

// Diagnostic describes one problem and its location.
type Diagnostic struct {
	Severity Severity `json:"severity"`
	// Code identifies the kind of problem, such as "stack_locked". A message may be reworded, but its code stays.
	Code    string `json:"code,omitempty"`
	Summary string `json:"summary"`
	Detail  string `json:"detail,omitempty"`
	Stack   string `json:"stack,omitempty"`
	// Account is the stack's account. It is set when the stack's name alone may be ambiguous.
	Account   string `json:"account,omitempty"`
	LogicalID string `json:"logicalId,omitempty"`
	// Path is the dot-separated position inside the resource or the document, such as "Properties.Tags.0.Key".
	Path string `json:"path,omitempty"`
	// Next is one sentence that tells the user how to fix the problem.
	Next string `json:"next,omitempty"`
	// Advised has the commands that Summary, Detail and Next advise.
	Advised Advised `json:"advised,omitempty"`
	// ShowValue asks the CLI to add the value at Path to the message, because that value is the problem. A diagnostic never contains a value
	// itself, so the CLI looks it up in its own copy of the template.
	ShowValue bool `json:"showValue,omitempty"`
	// Origin holds the resource's construct path and source location in the CDK app.
	construct.Origin
}

// Error renders the diagnostic on one line: "stack/logicalId.path: summary: detail".
func (d Diagnostic) Error() string {
	var b strings.Builder
	if w := d.Where(); w != "" {
		b.WriteString(w)
		b.WriteString(": ")
	}
	b.WriteString(d.Summary)
	if d.Detail != "" {
		b.WriteString(": ")
		b.WriteString(d.Detail)
	}
	return b.String()
}

// Key identifies a diagnostic in a map. It leaves out the advised commands, which follow from the texts.
type Key struct {
	texts  [9]string
	origin construct.Origin
}

// Key returns a value that is equal for diagnostics that say the same about the same place.
func (d Diagnostic) Key() Key {
	return Key{[...]string{string(d.Severity), d.Code, d.Summary, d.Detail, d.Stack, d.Account, d.LogicalID, d.Path, d.Next}, d.Origin}
}

// Equal reports whether two diagnostics say the same about the same place.
func (d Diagnostic) Equal(other Diagnostic) bool { return d.Key() == other.Key() }

// AdvisedCommands implements Advisor.
func (d Diagnostic) AdvisedCommands() Advised { return d.Advised }

// WithSummary returns the diagnostic with another summary, whose parts are those of Say.
func (d Diagnostic) WithSummary(parts ...any) Diagnostic {
	text := Say(parts...)
	d.Summary = text.Plain
	return d.Advising(text.Advised)
}

// WithDetail returns the diagnostic with another detail, whose parts are those of Say.
func (d Diagnostic) WithDetail(parts ...any) Diagnostic {
	text := Say(parts...)
	d.Detail = text.Plain
	return d.Advising(text.Advised)
}

// WithNext returns the diagnostic with another next step, whose parts are those of Say.
func (d Diagnostic) WithNext(parts ...any) Diagnostic {
	text := Say(parts...)
	d.Next = text.Plain
	return d.Advising(text.Advised)
}

// Advising returns the diagnostic with those commands, of its own and of more, that its texts contain.
func (d Diagnostic) Advising(more Advised) Diagnostic {
	d.Advised = d.Advised.And(more).In(d.Summary, d.Detail, d.Next)
	return d
}

// NextText returns Next with its commands, as a part of another message.
func (d Diagnostic) NextText() Text { return d.Advised.Of(d.Next) }

// Where formats the known parts of the problem's location, as in "Stack/LogicalID Properties.X".
func (d Diagnostic) Where() string {
	var parts []string
	switch {
	case d.Stack != "" && d.LogicalID != "":
		parts = append(parts, d.Stack+"/"+d.LogicalID)
	case d.Stack != "":
		parts = append(parts, d.Stack)
	case d.LogicalID != "":
		parts = append(parts, d.LogicalID)
	}
	if d.Path != "" {
		parts = append(parts, d.Path)
	}
	if d.Account != "" {
		parts = append(parts, "(account "+d.Account+")")
	}
	return strings.Join(parts, " ")
}

// Diagnostics is a list of problems. It implements error, and its message includes only the entries with severity Error.
type Diagnostics []Diagnostic

// HasErrors reports whether any entry has severity Error.
func (ds Diagnostics) HasErrors() bool {
	return slices.ContainsFunc(ds, func(d Diagnostic) bool { return d.Severity == Error })
}

// Err returns ds if any entry has severity Error, and nil otherwise.
func (ds Diagnostics) Err() error {
	if ds.HasErrors() {
		return ds
	}
	return nil
}

// Error renders every error of the list, one per line.
func (ds Diagnostics) Error() string {
	var lines []string
	for _, d := range ds {
		if d.Severity == Error {
			lines = append(lines, d.Error())
		}
	}
	return strings.Join(lines, "\n")
}

// AdvisedCommands implements Advisor.
func (ds Diagnostics) AdvisedCommands() (advised Advised) {
	for _, d := range ds {
		advised = advised.And(d.Advised)
	}
	return advised
}

// WithNext returns a copy of the list in which every entry has the given next step, whose parts are those of Say.
func (ds Diagnostics) WithNext(parts ...any) Diagnostics {
	out := slices.Clone(ds)
	for i, d := range out {
		out[i] = d.WithNext(parts...)
	}
	return out
}

// Errorf returns a list that contains a single error with the given summary and detail. WithCode gives it its code.
func Errorf(summary, detail string) Diagnostics {
	return Diagnostics{{Severity: Error, Summary: summary, Detail: detail}}
}

// InStack returns a copy of the list in which every empty Stack field is set to the given stack.
func (ds Diagnostics) InStack(stack string) Diagnostics {
	out := make(Diagnostics, len(ds))
	for i, d := range ds {
		d.Stack = cmp.Or(d.Stack, stack)
		out[i] = d
	}
	return out
}

// unclassified is the code of an error that was not a diagnostic, such as that of a failed read.
const unclassified = "unclassified"

// WithCode returns a copy of the list in which every entry without a code, or with the code "unclassified", has the given one.
func (ds Diagnostics) WithCode(code string) Diagnostics {
	out := slices.Clone(ds)
	for i, d := range out {
		if d.Code == "" || d.Code == unclassified {
			out[i].Code = code
		}
	}
	return out
}

// From converts an error to diagnostics. It returns a Diagnostic or Diagnostics in the error's chain unchanged. Any other error becomes
// one diagnostic with the error's text as its summary, and the code "unclassified".
func From(err error) Diagnostics {
	if err == nil {
		return nil
	}
	if list, ok := errors.AsType[Diagnostics](err); ok {
		return list
	}
	if one, ok := errors.AsType[Diagnostic](err); ok {
		return Diagnostics{one}
	}
	return Diagnostics{{Severity: Error, Code: unclassified, Summary: err.Error(), Advised: AdvisedBy(err)}}
}
