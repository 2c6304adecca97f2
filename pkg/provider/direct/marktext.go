package direct

import (
	"context"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/lazy"
)

// markText matches the ownership mark at the end of a string.
var markText = lazy.Regexp(` ?\(` + regexp.QuoteMeta(markKey) + ` ([0-9a-f]{32})\)$`)

// Marked appends the ownership mark to a string such as a description, so that a resource without tags can be recognized after a lost
// response. The longest argument is the service's length limit. If the result would exceed the limit, Marked returns only the mark, and
// the facet built by Whole sets the string afterwards.
func (c *Call[C]) Marked(text string, longest int) string {
	mark := "(" + markKey + " " + c.Mark() + ")"
	if with := strings.TrimPrefix(text+" "+mark, " "); len(with) <= longest {
		return with
	}
	return mark
}

// Unmarked removes the ownership mark from a string.
func Unmarked(text string) string { return markText().ReplaceAllString(text, "") }

// MarkOf extracts the ownership mark from a string, in the form that Found.Tags expects. If the string has no mark, the map is empty but
// not nil, so the resource counts as somebody else's.
func MarkOf(text string) map[string]string {
	tags := map[string]string{}
	if m := markText().FindStringSubmatch(text); m != nil {
		tags[markKey] = m[1]
	}
	return tags
}

// Whole builds a facet for a string property, such as a description, that is too long to be sent together with the ownership mark (see
// Marked). The create sends only the mark, and the facet then overwrites the mark with the string. The resource has no mark from then on.
// If the engine never records the result of the create, a later attempt therefore treats the resource as somebody else's. Updates of the
// string need a separate facet.
func Whole[C any](property string, longest int, put func(ctx context.Context, c *Call[C]) error) Facet[C] {
	return Facet[C]{Properties: []string{property}, Put: func(ctx context.Context, c *Call[C]) error {
		if c.Previous != nil || Unmarked(c.Marked(c.Text(property), longest)) != "" {
			return nil
		}
		return put(ctx, c)
	}}
}
