package diag

import (
	"fmt"
	"slices"
	"strings"
)

// Quote is a command that a message contains in backquotes.
type Quote struct {
	// Text is the command as the message spells it. The machine that reads a message may quote arguments in another way than the one
	// that wrote it.
	Text string `json:"text"`
	Command
}

// Advised lists the commands that a message advises. It is stored beside the message's text, which is complete without it. A message of
// a release up to 0.12.0 has no such list, and is printed as it was stored.
type Advised []Quote

// And returns the commands of both lists, each once.
func (a Advised) And(more Advised) Advised {
	for _, q := range more {
		if !slices.ContainsFunc(a, func(known Quote) bool { return known.Text == q.Text }) {
			a = append(slices.Clip(a), q)
		}
	}
	return a
}

// In returns the commands that one of the texts contains. Whoever shortens or redacts a text calls it, so that the data holds nothing
// that the text has lost, and is never much longer.
func (a Advised) In(texts ...string) (kept Advised) {
	for _, q := range a {
		if slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, backquoted(q.Text)) }) {
			kept = append(kept, q)
		}
	}
	return kept
}

// Of returns a stored text with those of the commands that it contains.
func (a Advised) Of(text string) Text { return Text{Plain: text, Advised: a.In(text)} }

func backquoted(line string) string { return "`" + line + "`" }

// Text is a message, or a part of one, with the commands that it advises.
type Text struct {
	Plain   string
	Advised Advised
}

// String returns the text without its data.
func (t Text) String() string { return t.Plain }

// Say concatenates the parts of a message. A Command appears in backquotes. The result advises the commands among the parts, and those of
// each part that is a Text or an error. Any other part is formatted with %v.
func Say(parts ...any) Text {
	return Sayf(strings.Repeat("%v", len(parts)), parts...)
}

// Sayf is like Say, with a format.
func Sayf(format string, args ...any) Text {
	var advised Advised
	for _, arg := range args {
		switch arg := arg.(type) {
		case Command:
			advised = advised.And(Advised{{Text: arg.Line(), Command: arg}})
		case Text:
			advised = advised.And(arg.Advised)
		case error:
			advised = advised.And(AdvisedBy(arg))
		}
	}
	return advised.Of(fmt.Sprintf(format, args...))
}

// Join is like Say, but puts a separator between the parts, and leaves out the empty ones.
func Join[P any](separator string, parts ...P) (joined Text) {
	for _, part := range parts {
		switch text := Say(part); {
		case joined.Plain == "":
			joined = text
		case text.Plain != "":
			joined = Say(joined, separator, text)
		}
	}
	return joined
}

// Complete returns the text with each advised command replaced by what complete makes of it. The rest stays as it is, even if it looks
// like a command. A nil function changes nothing.
func (t Text) Complete(complete func(Command) Command) Text {
	if complete == nil || len(t.Advised) == 0 {
		return t
	}

	var replacements []string
	var advised Advised
	for _, q := range t.Advised {
		completed := complete(q.Command)
		replacements = append(replacements, backquoted(q.Text), completed.String())
		advised = advised.And(Say(completed).Advised)
	}
	return advised.Of(strings.NewReplacer(replacements...).Replace(t.Plain))
}

// Err returns an error with this message. Wrapping it with %w keeps its commands.
func (t Text) Err() error { return &textError{t} }

type textError struct{ text Text }

func (e *textError) Error() string { return e.text.Plain }

func (e *textError) AdvisedCommands() Advised { return e.text.Advised }

// Advisor is implemented by an error whose message may advise commands.
type Advisor interface {
	AdvisedCommands() Advised
}

// AdvisedBy returns the commands that an error's message advises, from every Advisor that the error wraps or joins.
func AdvisedBy(err error) Advised {
	if err == nil {
		return nil
	}
	return advisedBelow(err).In(err.Error())
}

func advisedBelow(err error) (advised Advised) {
	if advisor, ok := err.(Advisor); ok {
		advised = advisor.AdvisedCommands()
	}

	switch err := err.(type) { //nolint:errorlint // This function visits each error of the tree.
	case interface{ Unwrap() error }:
		advised = advised.And(advisedBelow(err.Unwrap()))
	case interface{ Unwrap() []error }:
		for _, inner := range err.Unwrap() {
			advised = advised.And(advisedBelow(inner))
		}
	}
	return advised
}
