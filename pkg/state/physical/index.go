package physical

import "strings"

// Index finds the resources that a text names. T describes a resource. The keys are the last words of the names.
type Index[T any] map[string][]indexed[T]

type indexed[T any] struct {
	name string
	of   T
}

// Add adds one of the names of a resource.
func (x Index[T]) Add(name string, of T) {
	if word := LastWord(name); word != "" {
		x[word] = append(x[word], indexed[T]{name[:strings.LastIndex(name, word)+len(word)], of})
	}
}

// Mention is a name in a text.
type Mention[T any] struct {
	Name string
	// Start is the offset of the name in bytes.
	Start int
	// Of has the resources with that name, in the order in which they were added. A name is unique only within a type.
	Of []T
}

// Find returns the names that a text has, in its order. A longer name hides those within it: the URL of a queue does not name a table.
func Find[T any](text string, indexes ...Index[T]) (found []Mention[T]) {
	end := 0
	for _, word := range Words(text) {
		end += strings.Index(text[end:], word) + len(word)
		var longest Mention[T]
		for _, x := range indexes {
			for _, entry := range x[word] {
				start := end - len(entry.name)
				switch {
				case !strings.HasSuffix(text[:end], entry.name) || !ofWords.isWhole(text, start, end):
				case entry.name == longest.Name:
					longest.Of = append(longest.Of, entry.of)
				case len(entry.name) > len(longest.Name):
					longest = Mention[T]{entry.name, start, []T{entry.of}}
				}
			}
		}
		if longest.Name == "" {
			continue
		}
		for len(found) > 0 && found[len(found)-1].Start >= longest.Start {
			found = found[:len(found)-1]
		}
		found = append(found, longest)
	}
	return found
}

// InSentence reports whether the name is one of several words of a text, with no quotes or other syntax around it.
func (m Mention[T]) InSentence(text string) bool {
	const spaces = " \t\n"
	end := m.Start + len(m.Name)
	begins := m.Start == 0 || strings.ContainsRune(spaces+"(", rune(text[m.Start-1]))
	ends := end == len(text) || strings.ContainsRune(spaces+",;!?)", rune(text[end]))
	return begins && ends && strings.ContainsAny(strings.TrimSpace(text), spaces)
}
