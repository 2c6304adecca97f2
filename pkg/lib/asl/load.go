package asl

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// DefinitionError describes an invalid or unsupported part of a state machine definition, and gives its location.
type DefinitionError struct {
	// State is the name of the state, "" for the machine itself.
	State string
	// Reason identifies the field and describes the problem.
	Reason string
}

func (e *DefinitionError) Error() string {
	if e.State == "" {
		return "state machine: " + e.Reason
	}
	return fmt.Sprintf("state %q: %s", e.State, e.Reason)
}

// Load parses a state machine definition. It replaces each ${Name} in the definition's strings with substitutions[Name], like
// DefinitionSubstitutions in AWS::StepFunctions::StateMachine. ${Partition} stands for the partition in ARNs, and defaults to "aws".
//
// Load rejects every field, state type, resource, operator and function that this package does not support, and everything that Step
// Functions rejects. The error joins one *DefinitionError for each problem, sorted by state name.
func Load(definition []byte, substitutions map[string]string) (*Machine, error) {
	tree, err := decodeStrict(definition)
	if err != nil {
		return nil, fmt.Errorf("state machine definition is not JSON: %w", err)
	}
	l := &loader{substitutions: substitutions, seen: map[string]bool{}}
	m := l.machine(l.substitute("", tree))
	if len(l.problems) > 0 {
		return nil, errors.Join(l.problems...)
	}
	return m, nil
}

type loader struct {
	substitutions map[string]string
	problems      []error
	// seen has the state names found so far. A name must be unique in the whole machine, including the states inside a Map.
	seen     map[string]bool
	inMap    bool
	hasToken bool // true while loading the Parameters of a task that waits for a task token
}

func (l *loader) addProblem(state, format string, args ...any) {
	l.problems = append(l.problems, &DefinitionError{State: state, Reason: fmt.Sprintf(format, args...)})
}

// partition is the name of the ${Partition} placeholder in a state machine definition. It is the only placeholder with a default: "aws".
const partition = "Partition"

var placeholder = regexp.MustCompile(`\$\{([^}]*)\}`)

// substitute replaces each placeholder, such as ${Name}, in the strings of the decoded JSON value v.
func (l *loader) substitute(field string, v any) any {
	switch v := v.(type) {
	case string:
		return placeholder.ReplaceAllStringFunc(v, func(match string) string {
			name := match[2 : len(match)-1]
			s, ok := l.substitutions[name]
			if !ok && name == partition {
				return "aws"
			}
			if !ok {
				l.addProblem("", "%s: placeholder %s has no substitution", field, match)
			}
			return s
		})
	case []any:
		for i := range v {
			v[i] = l.substitute(field, v[i])
		}
	case map[string]any:
		for _, k := range slices.Sorted(maps.Keys(v)) {
			v[k] = l.substitute(k, v[k])
		}
	}
	return v
}

func (l *loader) machine(v any) *Machine {
	o := l.object("", "definition", v)
	m := &Machine{Comment: o.text("Comment")}
	if n, ok := o.integer("TimeoutSeconds", 1, maxSeconds); ok {
		m.timeout = time.Duration(n) * time.Second
	}
	m.states = l.scope("", o)
	o.done()
	return m
}

// scope reads the StartAt and States fields of a machine or of a Map's item processor. It also checks the transitions between the states.
func (l *loader) scope(where string, o *object) scope {
	sc := scope{startAt: o.needText("StartAt"), states: map[string]*state{}}
	states := o.needObject("States")
	if states == nil {
		return sc
	}
	if len(states) == 0 {
		l.addProblem(where, "States is empty")
		return sc
	}
	for _, name := range slices.Sorted(maps.Keys(states)) {
		if n := utf8.RuneCountInString(name); n == 0 || n > maxNameLength {
			l.addProblem(name, "the name of a state has 1 to %d characters", maxNameLength)
		}
		if l.seen[name] {
			l.addProblem(name, "another state of the machine has the same name")
		}
		l.seen[name] = true
		sc.states[name] = l.state(name, states[name])
	}
	l.connections(where, sc)
	return sc
}

// connections checks the transitions among the states of a machine, or among the states inside a Map. Every transition must lead to one of
// those states. Every state must be reachable from StartAt, and at least one must end the execution or the iteration.
func (l *loader) connections(where string, sc scope) {
	if sc.startAt != "" && sc.states[sc.startAt] == nil {
		l.addProblem(where, "StartAt names state %q, which does not exist", sc.startAt)
		return
	}
	reached := map[string]bool{}
	queue := []string{sc.startAt}
	ends := false
	for len(queue) > 0 {
		s := sc.states[queue[0]]
		queue = queue[1:]
		if s == nil || reached[s.name] {
			continue
		}
		reached[s.name] = true
		if s.kind != kindChoice && s.next == "" {
			ends = true
		}
		for _, t := range s.targets() {
			if t.name != "" && sc.states[t.name] == nil {
				l.addProblem(s.name, "%s names state %q, which does not exist", t.field, t.name)
			}
			queue = append(queue, t.name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(sc.states)) {
		if !reached[name] {
			l.addProblem(name, "no transition leads to this state")
		}
	}
	if !ends {
		l.addProblem(where, "no state ends the machine")
	}
}

type target struct{ field, name string }

func (s *state) targets() []target {
	var all []target
	if s.next != "" {
		all = append(all, target{"Next", s.next})
	}
	for _, c := range s.catchers {
		all = append(all, target{"Catch", c.next})
	}
	for _, c := range s.choices {
		all = append(all, target{"Choices", c.next})
	}
	if s.fallback != "" {
		all = append(all, target{"Default", s.fallback})
	}
	return all
}

// path parses a JSONPath. A path that starts with $$ (the context object) is an error unless contextAllowed is set.
func (l *loader) path(state, field, text string, contextAllowed bool) path {
	if strings.HasPrefix(text, "States.") {
		l.addProblem(state, "%s calls an intrinsic function: %s is not supported", field, strings.SplitN(text, "(", 2)[0])
		return path{}
	}
	p, err := parsePath(text)
	if err != nil {
		l.addProblem(state, "%s: %v", field, err)
		return path{}
	}
	if p.context && !contextAllowed {
		l.addProblem(state, "%s: path %q reads the context object, which is not supported here", field, text)
		return path{}
	}
	l.contextPath(state, field, p)
	return p
}

// contextFields are the fields of the context object that the executor provides
// (https://docs.aws.amazon.com/step-functions/latest/dg/input-output-contextobject.html).
var contextFields = []string{
	"Execution.Id", "Execution.Name", "Execution.Input", "Execution.StartTime",
	"State.Name", "State.EnteredTime", "State.RetryCount",
	"StateMachine.Id", "StateMachine.Name",
	"Map.Item.Index", "Map.Item.Value",
}

// contextPath rejects a path to a field of the context object that the executor does not provide.
func (l *loader) contextPath(state, field string, p path) {
	if !p.context || l.hasToken && p.text == "$$.Task.Token" {
		return
	}
	var names []string
	for _, s := range p.steps {
		names = append(names, s.name)
	}
	given := strings.Join(names, ".") + "."
	for _, provided := range contextFields {
		if !strings.HasPrefix(given, provided+".") {
			continue
		}
		if strings.HasPrefix(provided, "Map.") && !l.inMap {
			l.addProblem(state, "%s: path %q has a value only inside a Map state", field, p.text)
		}
		return
	}
	l.addProblem(state, "%s: path %q: the context object is supported as %s", field, p.text, strings.Join(contextFields, ", "))
}
