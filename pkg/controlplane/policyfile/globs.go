package policyfile

import (
	"path"
	"regexp/syntax"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// globTerm matches one term of a glob pattern: a character class, an escaped character, or any other character.
var globTerm = lazy.Regexp(`(?s)\[(?:\\.|[^\]\\])*\]|\\.|.`)

// globMeets reports whether some text matches both a glob pattern and the whole of a regular expression. The expression must be valid,
// match only ASCII, and have no anchors. The search advances through the pattern's terms and the expression's automaton together.
func globMeets(pattern, expression string) bool {
	parsed, _ := syntax.Parse(expression, syntax.Perl)
	prog, _ := syntax.Compile(parsed.Simplify())
	terms := globTerm().FindAllString(pattern, -1)

	type position struct {
		term int
		inst uint32
	}
	seen := map[position]bool{}
	pending := []position{{0, uint32(prog.Start)}}
	for ; len(pending) > 0; pending = pending[1:] {
		at := pending[0]
		if seen[at] {
			continue
		}
		seen[at] = true

		ended := at.term == len(terms)
		afterCharacter := at.term + 1
		if !ended && terms[at.term] == "*" {
			pending = append(pending, position{at.term + 1, at.inst})
			afterCharacter = at.term
		}

		switch inst := &prog.Inst[at.inst]; inst.Op {
		case syntax.InstMatch:
			if ended {
				return true
			}
		case syntax.InstAlt:
			pending = append(pending, position{at.term, inst.Out}, position{at.term, inst.Arg})
		case syntax.InstCapture, syntax.InstNop:
			pending = append(pending, position{at.term, inst.Out})
		case syntax.InstRune, syntax.InstRune1:
			if !ended && shareCharacter(terms[at.term], inst) {
				pending = append(pending, position{afterCharacter, inst.Out})
			}
		}
	}
	return false
}

// shareCharacter reports whether a term of a glob pattern and an instruction of an automaton accept the same character.
func shareCharacter(term string, inst *syntax.Inst) bool {
	for r := range rune(utf8.RuneSelf) {
		if !inst.MatchRune(r) {
			continue
		}
		if ok, _ := path.Match(term, string(r)); ok {
			return true
		}
	}
	return false
}
