package flowcheck

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// flowSchema returns the JSON Schema for flow files, which it parses on first use. The library in use reports only one error. The
// alternative, santhosh-tekuri/jsonschema, reports all errors with their locations, but it compiles five metaschemas during initialization.
// That would delay every command and every Lambda cold start.
var flowSchema = sync.OnceValue(func() *jsonschema.Resolved {
	var s jsonschema.Schema
	if err := json.Unmarshal([]byte(rollout.FlowSchema()), &s); err != nil {
		panic(err) // the schema is embedded, so an error is a bug
	}
	return mustResolve(&s)
})

func mustResolve(s *jsonschema.Schema) *jsonschema.Resolved {
	resolved, err := s.Resolve(nil)
	if err != nil {
		panic(err) // s comes from the embedded schema, so an error is a bug
	}
	return resolved
}

// checkSchema validates a flow (the file that lists a rollout's steps) against its JSON Schema. The library decides whether the flow is
// valid, but it reports only one error, worded in terms of the schema. If the flow is invalid, the explainer type therefore compares it
// with the schema again, to describe each violation.
func checkSchema(flow any) []finding {
	err := flowSchema().Validate(flow)
	if err == nil {
		return nil
	}
	e := &explainer{definitions: flowSchema().Schema().Defs, steps: stepsOf(flow)}
	e.explain(flowSchema().Schema(), flow, location{})
	if len(e.findings) == 0 {
		return []finding{newFinding(rollout.Data{}, flowInvalid, "the flow does not match its schema: "+err.Error())}
	}
	return e.findings
}

// location identifies a value in a flow. It consists of the position of the enclosing stage or step, and the path of keys from there to
// the value. If the position is empty, the path starts at the root of the flow.
type location struct {
	position []int
	keys     []string
}

func (l location) key(name string) location {
	return location{l.position, append(slices.Clone(l.keys), name)}
}

func (l location) index(i int) location {
	if slices.Equal(l.keys, []string{"steps"}) {
		return location{position: append(slices.Clone(l.position), i)}
	}
	return l.key(fmt.Sprintf("[%d]", i))
}

func (l location) String() string {
	path := strings.Join(append([]string{rollout.Data{Position: l.position}.Path()}, l.keys...), ".")
	if path == "" {
		return "the flow"
	}
	return strings.ReplaceAll(strings.TrimPrefix(path, "."), ".[", "[")
}

// engineErrorMatcher returns a predicate that matches the Starlark engine's error for a missing or malformed value at this location.
func (l location) engineErrorMatcher() func(rollout.Data) bool {
	switch {
	case len(l.keys) == 0:
		return mentionsAt(l.position, "")
	case len(l.position) == 0 && len(l.keys) > 1:
		// Match by message only, because the position varies. The Starlark engine reports an invalid entry of `environments` at every step that
		// uses the entry.
		return mentions("flow_definition." + l.String() + " is ")
	}
	return mentionsAt(l.position, l.keys[0])
}

type explainer struct {
	definitions map[string]*jsonschema.Schema
	steps       []step
	findings    []finding
}

// finding returns a finding with the given message. It is attributed to the stage or step of the flow file that contains the location "at".
func (e *explainer) finding(at location, message string) finding {
	var data rollout.Data
	if i := slices.IndexFunc(e.steps, func(s step) bool { return slices.Equal(s.Position, at.position) }); i >= 0 {
		data = e.steps[i].Data
	}
	return newFinding(data, flowInvalid, message)
}

// malformed adds a finding for a value that is missing from the rollout's flow file or is malformed. The parameter "at" says where in the
// file the value belongs.
func (e *explainer) malformed(at location, message string) {
	f := e.finding(at, message)
	f.sameAs = at.engineErrorMatcher()
	e.findings = append(e.findings, f)
}

// follow resolves the $ref of s. If s has no $ref, it returns s.
func (e *explainer) follow(s *jsonschema.Schema) *jsonschema.Schema {
	if s != nil && s.Ref != "" {
		return e.definitions[strings.TrimPrefix(s.Ref, "#/$defs/")]
	}
	return s
}

// explain records how a value violates a schema. The schema may be nil.
func (e *explainer) explain(s *jsonschema.Schema, value any, at location) {
	if s = e.follow(s); s == nil {
		return
	}
	if forbids(s) {
		e.malformed(at, fmt.Sprintf("%s is not allowed. %s", at, s.Description))
		return
	}
	own := &jsonschema.Schema{
		Type: s.Type, Types: s.Types, Const: s.Const, Enum: s.Enum, Minimum: s.Minimum, MinLength: s.MinLength, MinItems: s.MinItems, UniqueItems: s.UniqueItems,
	}
	if mustResolve(own).Validate(value) != nil {
		e.malformed(at, fmt.Sprintf("%s must be %s", at, expected(s, value)))
		return
	}
	if object, ok := value.(map[string]any); ok {
		e.explainObject(s, object, at)
	}
	for i, item := range list(value) {
		e.explain(s.Items, item, at.index(i))
	}
	if s.If == nil {
		return
	}
	if mustResolve(e.follow(s.If)).Validate(value) == nil {
		e.explain(s.Then, value, at)
	} else {
		e.explain(s.Else, value, at)
	}
}

// forbids reports whether s is the schema false, which the library represents as {"not": {}}.
func forbids(s *jsonschema.Schema) bool { return s != nil && s.Not != nil }

func (e *explainer) explainObject(s *jsonschema.Schema, object map[string]any, at location) {
	known := slices.DeleteFunc(slices.Sorted(maps.Keys(s.Properties)), func(key string) bool { return key == "$schema" })
	suggested := map[string]bool{}
	for _, key := range slices.Sorted(maps.Keys(object)) {
		switch {
		case s.Properties[key] != nil:
			e.explain(s.Properties[key], object[key], at.key(key))
		case matchesAny(slices.Sorted(maps.Keys(s.PatternProperties)), key):
		case forbids(s.AdditionalProperties):
			f := e.finding(at, unknownKey(at.String(), key, known))
			f.secret = nearMiss(key, "parameters") != ""
			e.findings = append(e.findings, f)
			suggested[closest(key, known)] = true
		default:
			e.explain(s.AdditionalProperties, object[key], at.key(key))
		}
	}
	for _, key := range s.Required {
		if _, given := object[key]; !given && !suggested[key] {
			e.malformed(at.key(key), fmt.Sprintf("%s has no %s", at, key))
		}
	}
}

func matchesAny(patterns []string, key string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return regexp.MustCompile(pattern).MatchString(key) })
}

var typeNames = map[string]string{"object": "an object", "array": "a list", "string": "a string", "integer": "a whole number", "boolean": "true or false"}

// expected describes the values that a schema allows. It does not quote the value that was given, which may be a misplaced secret.
func expected(s *jsonschema.Schema, given any) string {
	if s.Enum != nil {
		var allowed []string
		for _, value := range s.Enum {
			allowed = append(allowed, fmt.Sprint(value))
		}
		text, _ := given.(string)
		return series(allowed, "or") + didYouMean(closest(text, allowed))
	}
	what := typeNames[s.Type]
	if len(s.Types) > 0 {
		// The schema accepts several JSON types here. Mention only the first, which is the preferred one.
		what = typeNames[s.Types[0]]
	}
	switch {
	case s.Minimum != nil:
		return fmt.Sprintf("%s of at least %v", what, *s.Minimum)
	case s.UniqueItems:
		return what + " that is not empty and has no duplicates"
	case s.MinLength != nil || s.MinItems != nil:
		return what + " that is not empty"
	}
	return what
}
