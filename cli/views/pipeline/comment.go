package pipeline

import (
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/plan/planview"
)

// CommentMarker is the first line of a pull request comment. A workflow uses the marker to find the comment that it posted earlier.
const CommentMarker = "<!-- slipway -->"

// commentLimit is below the 65,536 characters that GitHub allows in a comment.
const commentLimit = 60_000

// shownValues is the maximum number of properties whose values are shown for a resource.
const shownValues = 12

// Comment returns the Markdown for a pull request comment. More people can read such a comment than the CI job's log. So if values is
// false, the comment omits property values, and shows stack outputs only for a preview (a group of temporary stacks). If values is true, it
// includes both.
func (r *Report) Comment(values bool) string {
	return CommentMarker + "\n" + r.markdown(commentLimit, style{comment: true, values: values})
}

// style controls the Markdown output. comment is true for a pull request comment, and false for a job summary. values is true if the output
// includes property values.
type style struct{ comment, values bool }

// hidesValues reports whether to leave out text that may quote a resource's property value. That is so for a pull request comment, unless
// the user asked for values.
func (s style) hidesValues() bool { return s.comment && !s.values }

// previewLine returns an HTML paragraph with the name and expiry time of the preview (a group of temporary stacks). It returns "" if the
// command does not work on a preview.
func (r *Report) previewLine() string {
	switch {
	case r.Preview == "":
		return ""
	case r.Expires.IsZero():
		return "<p>Preview " + code(r.Preview) + "</p>\n\n"
	}
	return "<p>Preview " + code(r.Preview) + " expires on " + r.Expires.UTC().Format("2006-01-02 at 15:04") + " UTC.</p>\n\n"
}

// valuesCell shows each changed property on one line.
func valuesCell(properties []planview.Property) string {
	var lines []string
	for _, p := range properties[:min(len(properties), shownValues)] {
		lines = append(lines, p.Title()+": "+p.Brief())
	}
	if more := len(properties) - shownValues; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return code(lines...)
}
