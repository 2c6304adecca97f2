package sdk

import (
	"context"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// markText matches the suffix that Marked appends to a string, such as " (slipway:operation 0123…cdef)".
var markText = lazy.Regexp(` ?\(` + regexp.QuoteMeta(markKey) + ` ([0-9a-f]{32})\)$`)

// Marked appends the ID of the create operation (Call.Mark) to text, such as a resource's description. This lets the provider recognize a
// resource without tags after a lost response. longest is the service's length limit for the text. If the ID does not fit, Marked returns
// only the ID, and the text must be set after the create (see Whole).
func (c *Call[C]) Marked(text string, longest int) string {
	mark := "(" + markKey + " " + c.Mark() + ")"
	if with := strings.TrimPrefix(text+" "+mark, " "); len(with) <= longest {
		return with
	}
	return mark
}

// Unmarked removes the operation ID that Marked has appended to a string.
func Unmarked(text string) string { return markText().ReplaceAllString(text, "") }

// MarkOf extracts the operation ID that Marked has appended to a string. It returns the ID as a tag, for Found.Tags. If the string has no
// ID, the map is empty but not nil, so the resource counts as somebody else's.
func MarkOf(text string) map[string]string {
	tags := map[string]string{}
	if m := markText().FindStringSubmatch(text); m != nil {
		tags[markKey] = m[1]
	}
	return tags
}

// Whole returns a Facet that sets a text property, such as a description, right after the create. It acts only if the create had to leave
// the text out, because the text was too long to be sent together with the operation's ID (see Marked). Updates of the text need a separate
// Facet.
//
// Setting the text overwrites the operation's ID, by which the provider recognizes the resource. If the result of the create is then never
// saved, a later attempt treats the resource as somebody else's.
func Whole[C any](property string, longest int, put func(ctx context.Context, c *Call[C]) error) Facet[C] {
	return Facet[C]{Properties: []string{property}, Put: func(ctx context.Context, c *Call[C]) error {
		if c.Previous != nil || Unmarked(c.Marked(c.Text(property), longest)) != "" {
			return nil
		}
		return put(ctx, c)
	}}
}
