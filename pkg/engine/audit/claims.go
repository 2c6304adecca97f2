package audit

import (
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const (
	// MaxMessage is the length of the longest message that a requester may give, in bytes.
	MaxMessage = 1000
	// maxSubject limits the bytes of a commit's subject, which every list of runs and rollouts reads.
	maxSubject = 200
)

// Subject returns the subject of a commit as a record keeps it: one shortened line without control characters. It returns "" if the
// commit is not valid.
func Subject(commit, text string) string {
	if Commit(commit) == "" {
		return ""
	}
	return texts.Clip(printableLine(text), maxSubject)
}

// Message returns a requester's message as a record keeps it: one line without control characters. It shortens a message that
// CheckMessage refuses, because a refused request has a record too.
func Message(text string) string { return texts.Clip(printableLine(text), MaxMessage) }

// CheckMessage refuses a message that is too long. A shortened one could mislead an approver.
func CheckMessage(text string) error {
	if len(text) <= MaxMessage {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "invalid_submission", Summary: "the message is too long",
		Detail: fmt.Sprintf("it has %d bytes, and the limit is %d", len(text), MaxMessage), Next: "Shorten it.",
	}}
}

// printableLine joins the words of a text with single spaces, so that the text can't begin a line of its own.
func printableLine(text string) string {
	var words []string
	for word := range strings.FieldsSeq(text) {
		if word = state.Printable(word); word != "" {
			words = append(words, word)
		}
	}
	return strings.Join(words, " ")
}
