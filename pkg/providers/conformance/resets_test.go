package conformance

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// empty reports whether a value has no content, such as "", [] or {"Variables": {}}.
func empty(v any) bool {
	switch v := v.(type) {
	case map[string]any:
		return !slices.ContainsFunc(slices.Collect(maps.Values(v)), func(field any) bool { return !empty(field) })
	case []any:
		return len(v) == 0
	}
	return v == nil || v == ""
}

// unsourced checks the values that a type's properties are reset to when they are removed from the template. It returns a problem for each
// value that has no documented source in package resourcetype, or that differs from the value given there.
func unsourced(typeName string, results map[string]any) (problems []string) {
	for _, name := range slices.Sorted(maps.Keys(results)) {
		stated := resourcetype.Of(typeName).Reset(name)
		_, described := stated.(resourcetype.Described)

		kept := resourcetype.Of(typeName).Kept(name)
		for _, forced := range resourcetype.ForcedResetsOf(typeName) {
			if forced.Path == name && forced.Only.Holds == nil {
				stated, kept = forced.Value, false
			}
		}

		switch value := results[name]; {
		case empty(value), kept, described:
		case stated == nil:
			problems = append(problems, fmt.Sprintf("%s resets %s to %s without a source: name one in Removals of package resourcetype, or keep the value", typeName, name, text(value)))
		case !sdk.Covers("", "", value, stated):
			problems = append(problems, fmt.Sprintf("%s resets %s to %s, and the plan says %s", typeName, name, text(value), text(stated)))
		}
	}
	return problems
}

// TestEveryResetHasASource checks the value that each property is reset to when it is removed from the template. That value must have a
// documented source. The test checks the defaults that the providers declare. It also checks the values that the test cases expect, which
// covers resets that a provider makes in its own code.
func TestEveryResetHasASource(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	var problems []string
	for _, c := range services.Coverage() {
		problems = append(problems, unsourced(c.Type, c.Defaults)...)
	}
	for _, c := range cases {
		problems = append(problems, unsourced(c.Type, c.Removed)...)
	}
	for _, problem := range problems {
		t.Error(problem)
	}
}

func TestAResetWithoutASourceIsRefused(t *testing.T) {
	got := unsourced("AWS::SQS::Queue", map[string]any{"DelaySeconds": 0, "VisibilityTimeout": 31, "RedrivePolicy": "", "FifoQueue": false})
	if len(got) != 2 || !strings.Contains(got[0], "FifoQueue to false without a source") || !strings.Contains(got[1], "to 31, and the plan says 30") {
		t.Errorf("the problems are %q", got)
	}
}

func TestTheEvidenceNamesSourcesAndProperties(t *testing.T) {
	for _, name := range typesWithRemovals() {
		typ, ok := schema.Lookup(name)
		if !ok {
			t.Fatalf("%s is not a type", name)
		}
		for _, r := range resourcetype.Of(name).Removals {
			if len(r.Resets) > 0 && r.Source.Kind == resourcetype.NoSource {
				t.Errorf("%s resets %s without a source", name, text(r.Resets))
			}
			for _, path := range slices.AppendSeq(strings.Fields(r.Kept), maps.Keys(r.Resets)) {
				if typ.At(strings.Split(path, ".")) == nil {
					t.Errorf("%s has no property %s", name, path)
				}
			}
		}
	}
}

// A rollback restores the former value only of a setting that is listed as kept. So does an update for which the reset's condition fails.
func TestEveryForcedResetOverrulesAKeptSetting(t *testing.T) {
	for facts := range resourcetype.All() {
		for _, r := range resourcetype.ForcedResetsOf(facts.Type) {
			if !facts.Kept(r.Path) {
				t.Errorf("%s of %s is not listed as kept", r.Path, facts.Type)
			}
			if r.Source.URL == "" {
				t.Errorf("%s resets %s without a source", facts.Type, r.Path)
			}
		}
	}
}

// Package resourcetype links each fact about a resource type to a source. The link must be more specific than the root of a repository, so
// that a reader can verify the fact.
func TestTheEvidenceSaysWhatWasComparedAndWhere(t *testing.T) {
	specific := regexp.MustCompile(`^https://github.com/[^/]+/[^/]+/(blob|tree|issues|pull)/.+`)
	for facts := range resourcetype.All() {
		for _, s := range sourcesOf(facts) {
			if !specific.MatchString(s.URL) {
				t.Errorf("%s links to %q, want a file, a folder or a thread", facts.Type, s.URL)
			}
			if s.Name == "" || strings.HasPrefix(s.Name, s.Kind.String()) {
				t.Errorf("the evidence of %s is described as %q, want what was compared", facts.Type, s.Name)
			}
		}
	}
}

// typesWithRemovals returns the sorted names of the resource types for which package resourcetype says what happens when a property is
// removed from the template.
func typesWithRemovals() (names []string) {
	for facts := range resourcetype.All() {
		if facts.Removals != nil {
			names = append(names, facts.Type)
		}
	}
	slices.Sort(names)
	return names
}
