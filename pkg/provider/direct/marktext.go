package direct

import (
	"context"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/lazy"
)

// markText matches the mark at the end of a string.
var markText = lazy.Regexp(` ?\(` + regexp.QuoteMeta(markKey) + ` ([0-9a-f]{32})\)$`)

// Marked appends the mark to a string such as a description, so that a resource without tags can be recognized after a lost response. longest
// is the service's length limit. If both don't fit, Marked returns only the mark, and the Whole facet sets the string afterwards.
func (c *Call[C]) Marked(text string, longest int) string {
	mark := "(" + markKey + " " + c.Mark() + ")"
	if with := strings.TrimPrefix(text+" "+mark, " "); len(with) <= longest {
		return with
	}
	return mark
}

// Unmarked removes the mark from a string.
func Unmarked(text string) string { return markText().ReplaceAllString(text, "") }

// MarkOf returns the mark in a string as a value for Found.Tags. Without a mark the map is empty but not nil, so the resource
// counts as somebody else's.
func MarkOf(text string) map[string]string {
	tags := map[string]string{}
	if m := markText().FindStringSubmatch(text); m != nil {
		tags[markKey] = m[1]
	}
	return tags
}

// Whole builds the facet that sets a string after the create if it was too long to be sent with the mark (see Marked). That removes the mark,
// so if the result is never recorded, a later attempt treats the resource as somebody else's. Updates of the string need another facet.
func Whole[C any](property string, longest int, put func(ctx context.Context, c *Call[C]) error) Facet[C] {
	return Facet[C]{Properties: []string{property}, Put: func(ctx context.Context, c *Call[C]) error {
		if c.Previous != nil || Unmarked(c.Marked(c.Text(property), longest)) != "" {
			return nil
		}
		return put(ctx, c)
	}}
}
