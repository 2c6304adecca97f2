package valuediff

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/jsondiff"
)

// contextLines is the number of unchanged lines that are shown before and after a changed one.
const contextLines = 2

// insideStrings describes a change of a string that holds JSON, a script or the name of an asset. It returns nil for any other change.
func (o Options) insideStrings(c change) []Entry {
	old, wasString := c.old.(string)
	is, isString := c.new.(string)
	was, wasDocument := parseDocument(old)
	now, isDocument := parseDocument(is)
	switch {
	case wasString != c.hadOld, isString != c.hasNew, old == is:
		return nil
	case !c.hadOld || !c.hasNew:
		if c.item || wasDocument || isDocument {
			return nil
		}
	case wasDocument && isDocument && reflect.TypeOf(was) == reflect.TypeOf(now):
		return o.insideDocuments(c, was, now)
	}
	if note := newAsset(c.label, old, is); note != "" {
		e := c.entry(Asset)
		e.Note = note
		if o.Verbose {
			e.Old = oneLine(old)
			e.New = oneLine(is)
		}
		return []Entry{e}
	}
	e := c.entry(Text)
	plainOld, oldEncoded := texts.FromBase64(old)
	plainNew, newEncoded := texts.FromBase64(is)
	switch {
	case oldEncoded == c.hadOld && newEncoded == c.hasNew:
		e.Note = "decoded from Base64"
		old = plainOld
		is = plainNew
	case !strings.Contains(old+is, "\n"):
		return nil
	}
	e.Lines = changedLines(linesOf(old, c.hadOld), linesOf(is, c.hasNew))
	if !onlyUnknownsChange(e.Lines) {
		e.Cause = ""
	}
	return []Entry{e}
}

// insideDocuments compares two objects or lists, such as those in JSON strings, by their structure.
func (o Options) insideDocuments(c change, old, is any) []Entry {
	edits := jsondiff.Comparer{
		// Numbers are compared as text, because a float64 can't tell large ones apart.
		Equal: func(_ []string, a, b any) bool { return reflect.DeepEqual(a, b) },
		Pair:  func(_ []string, a, b []any) []jsondiff.Pair { return jsondiff.Align(a, b) },
	}.Edits(old, is)
	if len(edits) == 0 {
		e := c.entry(Value)
		e.Note = "only the formatting differs"
		if o.Verbose {
			e.Old = oneLine(c.old)
			e.New = oneLine(c.new)
		}
		return []Entry{e}
	}
	var entries []Entry
	for _, edit := range edits {
		inner := change{
			label: c.label + "." + edit.Label, oldPath: c.oldPath + "." + strings.Join(edit.OldPath, "."),
			old: edit.Old, hadOld: edit.HadOld, new: edit.New, hasNew: edit.HasNew, item: edit.Item,
		}
		_, inner.position = splitPosition(strings.Join(edit.Path, "."))
		if edit.HadOld && jsonvalue.Contains(edit.New, unknownPrefix) {
			inner.cause = c.cause
		}
		entries = append(entries, o.entries(inner)...)
	}
	return entries
}

var (
	// assetHash matches the SHA-256 that the CDK puts into the name of every asset.
	assetHash = lazy.Regexp(`[0-9a-f]{64}`)
	// assetFile and assetImage match the object key or URL of a file, and the URI of an image.
	assetFile  = lazy.Regexp(`^\S*[0-9a-f]{64}\.\w+$`)
	assetImage = lazy.Regexp(`^\S+\.dkr\.ecr\.\S+:\S*[0-9a-f]{64}$`)
)

// newAsset says what is new if two strings name assets and differ only in the hash. Otherwise it returns "".
func newAsset(path, old, is string) string {
	switch {
	case !assetHash().MatchString(old) || assetHash().ReplaceAllString(old, "#") != assetHash().ReplaceAllString(is, "#"):
		return ""
	case assetImage().MatchString(is):
		return "new image"
	case !assetFile().MatchString(is):
		return ""
	case strings.HasSuffix(path, "TemplateURL"):
		return "new template"
	case strings.Contains(path, "Code"), strings.HasPrefix(path, "Content."), strings.Contains(path, "Script"):
		return "new code"
	}
	return "new content"
}

func linesOf(text string, exists bool) []string {
	if !exists {
		return nil
	}
	return strings.Split(text, "\n")
}

// changedLines returns the lines that are removed and added, with their context.
func changedLines(old, is []string) []Line {
	var all []Line
	var next jsondiff.Pair
	for _, same := range append(jsondiff.Common(old, is), jsondiff.Pair{Old: len(old), New: len(is)}) {
		for i := next.Old; i < same.Old; i++ {
			all = append(all, Line{Op: Removed, Text: visible(old[i]), Position: i + 1})
		}
		for j := next.New; j < same.New; j++ {
			all = append(all, Line{Op: Added, Text: visible(is[j]), Position: j + 1})
		}
		if same.Old < len(old) {
			all = append(all, Line{Op: Context, Text: old[same.Old]})
		}
		next = jsondiff.Pair{Old: same.Old + 1, New: same.New + 1}
	}
	var lines []Line
	skipped := false
	for i, line := range all {
		near := all[max(0, i-contextLines):min(len(all), i+contextLines+1)]
		if !slices.ContainsFunc(near, func(l Line) bool { return l.Op != Context }) {
			skipped = len(lines) > 0
			continue
		}
		if skipped {
			lines = append(lines, Line{Op: Gap})
			skipped = false
		}
		lines = append(lines, line)
	}
	return lines
}

// visible quotes a line whose end or whose characters can't be seen, so that it doesn't look like the line that it replaces. It also
// quotes a line that would be mistaken for a quoted one.
func visible(line string) string {
	invisible := strings.ContainsFunc(line, func(r rune) bool { return r != '\t' && !unicode.IsPrint(r) })
	if invisible || strings.TrimRight(line, " \t") != line || (strings.HasPrefix(line, `"`) && json.Valid([]byte(line))) {
		return oneLine(line)
	}
	return line
}

// onlyUnknownsChange reports whether each removed line gives way to one with a value that is not known until the deploy.
func onlyUnknownsChange(lines []Line) bool {
	known := func(l Line) bool { return l.Op == Added && !strings.Contains(l.Text, unknownPrefix) }
	return count(lines, Added) == count(lines, Removed) && !slices.ContainsFunc(lines, known)
}
