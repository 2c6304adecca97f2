package constructnames

import (
	"cmp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
)

// word matches a command in backquotes, a value in quotes, or else a word without the punctuation after it.
var word = lazy.Regexp("`[^`]*`|\"[^\"]*\"|'[^'\\s]*'|[^\\s,;()`\"']*[^\\s,;()`\"'.:]")

// cdkWords translates the advice for a template into that for a CDK app.
var cdkWords = strings.NewReplacer("UpdateReplacePolicy: Retain", "RemovalPolicy.RETAIN", "UpdateReplacePolicy Retain", "RemovalPolicy.RETAIN")

// Diagnostic returns a diagnostic whose summary and detail name constructs, and adds its origin if it has none. Its location keeps the
// logical ID. So does its advice, which may have to be typed or copied into a file. The advice for a construct has the CDK's words.
func (x *Index) Diagnostic(d diag.Diagnostic) diag.Diagnostic {
	stack := addrs.StackRef{Account: d.Account, Name: d.Stack}
	if d.ConstructPath == "" {
		d.Origin = cmp.Or(x.Origin(stack, d.LogicalID), d.Origin)
	}
	d.Summary, d.Detail = x.reword(stack, d.LogicalID, d.Origin, d.Summary, d.Detail)
	// A later word may be an entry of the file of moves, so only a label at the beginning is known to mean the resource.
	if first, rest, found := strings.Cut(d.Summary, " "); found {
		d.Summary = wholeForLabel(stack, d.LogicalID, d.Origin, first) + " " + rest
	}
	if d.ConstructPath != "" {
		d.Next = cdkWords.Replace(d.Next)
	}
	return d
}

// Message is like Diagnostic for one text about an operation. Any word of it may be the label of the resource's origin.
func (x *Index) Message(stack addrs.StackRef, logicalID string, origin construct.Origin, text string) string {
	text, _ = x.reword(stack, logicalID, origin, text, "")
	origin = cmp.Or(origin, x.Origin(stack, logicalID))
	return word().ReplaceAllStringFunc(text, func(w string) string { return wholeForLabel(stack, logicalID, origin, w) })
}

// wholeForLabel returns the resource's whole path if a word is its label, and that has a part of the stack's path. Otherwise it returns the word.
func wholeForLabel(stack addrs.StackRef, logicalID string, origin construct.Origin, w string) string {
	if w != origin.Label(logicalID) || w == addrs.InStack(stack.Name, logicalID, origin.ConstructPath) {
		return w
	}
	return cmp.Or(fullPath(origin), w)
}

// Where is diag.Diagnostic.Where with the resource's whole construct path, if that is known.
func Where(d diag.Diagnostic) string {
	if path := fullPath(d.Origin); path != "" {
		d.Stack = ""
		d.LogicalID = path
	}
	return d.Where()
}

// reword names the constructs in the two parts of a message about a resource.
func (x *Index) reword(stack addrs.StackRef, logicalID string, origin construct.Origin, summary, detail string) (string, string) {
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
func (x *Index) inMessage(stack addrs.StackRef, w string, originOf func(logicalID string) construct.Origin) string {
	if strings.ContainsAny(w, "`\"'") {
		return ""
	}
	if value := cmp.Or(x.export(stack, w), x.output(w, originOf), x.PassedIn(stack, w)); value != "" {
		return "${" + value + "}"
	}
	if other, id, found := strings.Cut(w, "/"); found {
		if origin := x.Origin(addrs.StackRef{Name: other}, id); uniqueid.HasHash(id) && origin.ConstructPath != "" {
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
	return cmp.Or(fullPath(originOf(id)), originOf(id).Label(id)) + w[len(id):]
}
