package layout

import (
	"fmt"
	"slices"
	"strings"
)

// RunIDForm is a regular expression that matches a run ID, which many keys contain. An ID begins with the time of the run's submission.
const RunIDForm = `[0-9]{8}T[0-9]{9}Z-[0-9a-f]{8}`

// pattern is a parsed Entry.Pattern.
type pattern struct {
	// head is the pattern's text before its first variable. tail is the text with which every matching key ends.
	head, tail string
	variables  []variable
	// literal is the length in bytes of the pattern's fixed text, which is everything except its {variables}.
	literal int
	folder  bool
}

// variable is a placeholder in a key pattern, such as {run}, together with the literal text that follows it.
type variable struct {
	name, after string
	slashes     bool
}

func parse(text string, folder bool) pattern {
	head, rest, more := strings.Cut(text, "{")
	p := pattern{head: head, literal: len(head), folder: folder}
	for more {
		var v variable
		v.name, rest, _ = strings.Cut(rest, "}")
		v.name, v.slashes = strings.CutSuffix(v.name, "...")
		v.after, rest, more = strings.Cut(rest, "{")
		p.variables = append(p.variables, v)
		p.literal += len(v.after)
		if !folder {
			p.tail = v.after
		}
	}
	return p
}

// Key fills in the pattern's variables with values, in order and without escaping. It panics if the number of values is
// wrong. A test checks that number at every call site.
func (e *Entry) Key(values ...string) string {
	if len(values) != len(e.pattern.variables) {
		panic(fmt.Sprintf("the key %s does not have %d variables", e.Pattern, len(values)))
	}
	return e.Prefix(values...)
}

// Prefix returns the beginning of an object key. It fills in the pattern's first variables with values, and stops at the first variable
// that has no value. For "slipway/runs/{run}/waves/{n}.json", Prefix("R") returns "slipway/runs/R/waves/".
func (e *Entry) Prefix(values ...string) string {
	if len(values) == 0 {
		return e.pattern.head
	}
	size := e.pattern.literal
	for _, value := range values {
		size += len(value)
	}
	var key strings.Builder
	key.Grow(size)
	key.WriteString(e.pattern.head)
	for i, value := range values {
		key.WriteString(value)
		key.WriteString(e.pattern.variables[i].after)
	}
	return key.String()
}

// Name returns the part of the pattern after its last slash, such as "state.json".
func (e *Entry) Name() string { return e.Pattern[strings.LastIndexByte(e.Pattern, '/')+1:] }

// Matches reports whether a key matches the entry's pattern or, for a folder entry, is inside the folder. A key can match several entries,
// and Lookup chooses among them.
func (e *Entry) Matches(key string) bool {
	_, ok := e.pattern.match(key, -1)
	return ok
}

// Value returns the value that a variable has in a key. It returns "" if the key does not match, or the entry has no such variable.
func (e *Entry) Value(key, name string) string {
	value, _ := e.pattern.match(key, slices.IndexFunc(e.pattern.variables, func(v variable) bool { return v.name == name }))
	return value
}

// match reports whether a key matches the pattern, without allocating. It also returns the value that the variable at index wanted has in
// the key.
func (p *pattern) match(key string, wanted int) (string, bool) {
	if !strings.HasSuffix(key, p.tail) || !strings.HasPrefix(key, p.head) {
		return "", false
	}
	return p.matchFrom(0, key[len(p.head):], wanted)
}

// matchFrom matches the rest of a key, which starts at variable i. It tries the shortest value first.
func (p *pattern) matchFrom(i int, rest string, wanted int) (string, bool) {
	if i == len(p.variables) {
		return "", rest == "" || p.folder
	}
	v := &p.variables[i]
	end := 0
	if i == len(p.variables)-1 && !p.folder {
		end = max(0, len(rest)-len(v.after))
	}
	for ; end <= len(rest); end++ {
		skipped := strings.Index(rest[end:], v.after)
		end += skipped
		if skipped < 0 || !v.slashes && strings.IndexByte(rest[:end], '/') >= 0 {
			break
		}
		if value, ok := p.matchFrom(i+1, rest[end+len(v.after):], wanted); ok {
			if i == wanted {
				value = rest[:end]
			}
			return value, true
		}
	}
	return "", false
}
