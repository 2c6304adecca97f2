package views

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/secret"
)

// glimpseWidth is how many columns of a value a list of members shows.
const glimpseWidth = 100

// Browse shows a place in a document, and lets the person at a terminal go on from there.
func (s *Streams) Browse(ctx context.Context, title string, document any, at secret.Path) error {
	here := func() any { v, _ := secret.At(document, at); return v }
	for choices := membersOf(here()); ; {
		fmt.Fprintln(s.Out, s.Out.palette().bold(Clean(strings.Join(append([]string{title}, at...), " > "))))
		s.listChoices(here(), choices)
		if !s.InTerminal || !s.Out.Terminal {
			return nil
		}
		answer, err := s.AskText(ctx, "number, name, .., /text or q:")
		if err != nil || answer == "" || answer == "q" {
			return err
		}
		_, named := secret.At(here(), secret.Path{answer})
		switch n, err := strconv.Atoi(answer); {
		case answer == "..":
			at = at[:max(len(at)-1, 0)]
		case err == nil && n >= 0 && n < len(choices):
			at = slices.Concat(at, choices[n])
		case named:
			at = append(slices.Clip(at), answer)
		default:
			if choices = placesWith(nil, here(), strings.ToLower(strings.TrimPrefix(answer, "/"))); len(choices) > 0 {
				continue
			}
			s.Notice("Nothing here has %q.", answer)
		}
		choices = membersOf(here())
	}
}

func (s *Streams) listChoices(here any, choices []secret.Path) {
	if len(choices) == 0 {
		fmt.Fprintln(s.Out, value(here, 0))
	}
	for i, path := range choices {
		member, _ := secret.At(here, path)
		glimpse := value(member, glimpseWidth)
		if r, _ := member.(map[string]any); r["resourceType"] != nil {
			glimpse = Clean(fmt.Sprintf("%v  %v", r["resourceType"], r["physicalId"]))
		}
		fmt.Fprintln(s.Out, fit(fmt.Sprintf("%4d  %s  %s", i, pad(Clean(strings.Join(path, " > ")), 24), glimpse), s.Out.Width()))
	}
}

func membersOf(v any) (members []secret.Path) {
	switch v := v.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			members = append(members, secret.Path{name})
		}
	case []any:
		for i := range v {
			members = append(members, secret.Path{strconv.Itoa(i)})
		}
	}
	return members
}

// placesWith finds the outermost places whose name, or whose plain value, has a text in lower case.
func placesWith(at secret.Path, v any, text string) (found []secret.Path) {
	for _, name := range membersOf(v) {
		member, _ := secret.At(v, name)
		path := slices.Concat(at, name)
		words := name[0]
		if len(membersOf(member)) == 0 {
			words += "\n" + fmt.Sprint(member)
		}
		if strings.Contains(strings.ToLower(words), text) {
			found = append(found, path)
		} else {
			found = append(found, placesWith(path, member, text)...)
		}
	}
	return found
}
