package constructnames

import (
	"cmp"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/uniqueid"
	"github.com/slipway-cdk/slipway/internal/util/lazy"
	"github.com/slipway-cdk/slipway/pkg/construct"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// word matches a command in backquotes, a value in quotes, or else a word without the punctuation after it.
var word = lazy.Regexp("`[^`]*`|\"[^\"]*\"|'[^'\\s]*'|[^\\s,;()`\"']*[^\\s,;()`\"'.:]")

// Diagnostic returns a diagnostic whose summary and detail name constructs, and adds its origin if it has none. Its location keeps the
// logical ID. So does its advice, which may have to be typed or copied into a file.
func (x *Index) Diagnostic(d diag.Diagnostic) diag.Diagnostic {
	stack := runlog.StackRef{Account: d.Account, Name: d.Stack}
	if d.ConstructPath == "" {
		d.Origin = cmp.Or(x.Origin(stack, d.LogicalID), d.Origin)
	}
	d.Summary, d.Detail = x.reword(stack, d.LogicalID, d.Origin, d.Summary, d.Detail)
	return d
}

// Message is like Diagnostic for one text about a resource.
func (x *Index) Message(stack runlog.StackRef, logicalID string, origin construct.Origin, text string) string {
	text, _ = x.reword(stack, logicalID, origin, text, "")
	return text
}

// reword names the constructs in the two parts of a message about a resource.
func (x *Index) reword(stack runlog.StackRef, logicalID string, origin construct.Origin, summary, detail string) (string, string) {
	originOf := func(id string) construct.Origin {
		if id == logicalID && origin.ConstructPath != "" {
			return origin
		}
		return x.anywhere(stack, id)
	}
	// Words that would read alike stay as they are, such as the old and the new logical ID of one construct.
	names := map[string]string{}
	uses := map[string]int{}
	for _, w := range word().FindAllString(summary+"\n"+detail, -1) {
		if _, seen := names[w]; !seen {
			names[w] = cmp.Or(x.inMessage(stack, w, originOf), w)
			uses[names[w]]++
		}
	}
	rename := func(w string) string {
		if uses[names[w]] != 1 {
			return w
		}
		return names[w]
	}
	return word().ReplaceAllStringFunc(summary, rename), word().ReplaceAllStringFunc(detail, rename)
}

// inMessage returns the name for a word that the CDK has generated, or "". A logical ID without a hash is the author's choice, and may
// also be an ordinary word.
func (x *Index) inMessage(stack runlog.StackRef, w string, originOf func(logicalID string) construct.Origin) string {
	if strings.ContainsAny(w, "`\"'") {
		return ""
	}
	if value := cmp.Or(x.export(stack, w), x.output(w, originOf), x.Passed(w)); value != "" {
		return "${" + value + "}"
	}
	if other, id, found := strings.Cut(w, "/"); found {
		if origin := x.Origin(runlog.StackRef{Name: other}, id); uniqueid.HasHash(id) && origin.ConstructPath != "" {
			return Resource(other, id, origin)
		}
		return ""
	}
	id, _, _ := strings.Cut(w, ".")
	switch {
	case !uniqueid.HasHash(id):
		return ""
	case strings.Contains(id, "~") && id == w:
		return x.Stack(w)
	}
	return originOf(id).Label(id) + w[len(id):]
}
