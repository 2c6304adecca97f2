package views

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// previewWidth is the maximum width of the shortened value that the JSON browser shows next to each key.
const previewWidth = 100

// Browse prints the value at a path in a JSON document. On a terminal, the user can then navigate and search the document.
func (s *Streams) Browse(ctx context.Context, title string, document any, at jsonvalue.Path) error {
	here := func() any { v, _ := jsonvalue.At(document, at); return v }
	for choices := childPaths(here()); ; {
		fmt.Fprintln(s.Out, s.Out.palette().bold(Clean(strings.Join(append([]string{title}, at...), " > "))))
		s.listChoices(here(), choices)
		if !s.InTerminal || !s.Out.Terminal {
			return nil
		}
		answer, err := s.AskText(ctx, "number, name, .., /text or q:")
		if err != nil || answer == "" || answer == "q" {
			return err
		}
		_, named := jsonvalue.At(here(), jsonvalue.Path{answer})
		switch n, err := strconv.Atoi(answer); {
		case answer == "..":
			at = at[:max(len(at)-1, 0)]
		case err == nil && n >= 0 && n < len(choices):
			at = slices.Concat(at, choices[n])
		case named:
			at = append(slices.Clip(at), answer)
		default:
			if choices = searchPaths(nil, here(), strings.ToLower(strings.TrimPrefix(answer, "/"))); len(choices) > 0 {
				continue
			}
			s.Notice("Nothing here has %q.", answer)
		}
		choices = childPaths(here())
	}
}

func (s *Streams) listChoices(here any, choices []jsonvalue.Path) {
	if len(choices) == 0 {
		fmt.Fprintln(s.Out.Writer, value(here, 0))
	}
	for i, path := range choices {
		member, _ := jsonvalue.At(here, path)
		excerpt := value(member, previewWidth)
		if r, _ := member.(map[string]any); r["resourceType"] != nil {
			excerpt = Clean(fmt.Sprintf("%v  %v", r["resourceType"], r["physicalId"]))
		}
		fmt.Fprintln(s.Out, fit(fmt.Sprintf("%4d  %s  %s", i, pad(Clean(strings.Join(path, " > ")), 24), excerpt), s.Out.Width()))
	}
}

func childPaths(v any) (members []jsonvalue.Path) {
	switch v := v.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			members = append(members, jsonvalue.Path{name})
		}
	case []any:
		for i := range v {
			members = append(members, jsonvalue.Path{strconv.Itoa(i)})
		}
	}
	return members
}

// searchPaths searches the JSON value v for keys and scalar values that contain text, and returns their paths. It does not search below a
// key that matches. The search is case-insensitive, but text must be passed in lower case.
func searchPaths(at jsonvalue.Path, v any, text string) (found []jsonvalue.Path) {
	for _, name := range childPaths(v) {
		member, _ := jsonvalue.At(v, name)
		path := slices.Concat(at, name)
		words := name[0]
		if len(childPaths(member)) == 0 {
			words += "\n" + fmt.Sprint(member)
		}
		if strings.Contains(strings.ToLower(words), text) {
			found = append(found, path)
		} else {
			found = append(found, searchPaths(path, member, text)...)
		}
	}
	return found
}
