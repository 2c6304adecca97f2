// Package spellings tests one law: how a template spells a value changes neither what the plan judges nor what a provider gets.
//
// The engine takes the resource of each conformance case through its life on the sandbox, first with literals, and then once for each other
// spelling of all its values.
package spellings

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/providers/conformance"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

func TestASpellingChangesNeitherThePlanNorTheRequests(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_SPELLINGS") == "" {
		t.Skip("this test takes two minutes; `make test-spellings` runs it")
	}
	cases, err := conformance.Cases()
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range sample.Of(t, cases) {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			checkCase(t, c)
		})
	}
}

func checkCase(t *testing.T, c conformance.Case) {
	described, _ := schema.Lookup(c.Type)
	needs := t.TempDir()
	steps := stepsOf(described, deployNeeds(t, needs, c))

	literal := life{account: openCopy(t, needs), schema: described, spelling: asLiterals}
	defer literal.close()
	want := collections.Map(steps, literal.play)
	if want[0].result != runlog.ResultSucceeded {
		t.Fatalf("the create with literals fails: %s", want[0].errors)
	}
	for i, s := range steps {
		t.Logf("%s: %s with %d requests %s", s.name, want[i].result, len(want[i].calls), want[i].errors)
		if len(want[i].calls) > 0 && want[i].errors != "" {
			t.Errorf("%s: a request with literals fails: %s", s.name, want[i].errors)
		}
	}

	for _, how := range []spelling{asStrings, asParameters, asSecrets, asNoEcho} {
		t.Run(string(how), func(t *testing.T) {
			l := life{account: openCopy(t, needs), schema: described, spelling: how}
			defer l.close()
			l.check(c.Name, steps, want)
		})
	}
}

// check plays the steps of a case, and compares each with what literals have shown and done.
func (l life) check(name string, steps []step, literal []observation) {
	for i, s := range steps {
		got := l.play(s)
		want := l.withoutAddress(s, literal[i])
		differences := slices.Concat(l.comparePlans(want, got), l.compareRuns(s, want, got))

		exempt := exemptionOf(name, l.spelling, s)
		for _, difference := range differences {
			if !exempt.explains(difference) {
				l.t.Errorf("%s: %s", s.name, difference)
			}
		}
		if exempt.reason != "" && len(differences) == 0 {
			l.t.Errorf("%s: it obeys the law, so remove its exemption: %s", s.name, exempt.reason)
		}

		if got.result != literal[i].result {
			return // The later steps would start from another state.
		}
	}
}

// withoutAddress returns what a step has to do if a placeholder would address its resource. Such a request proves nothing, so the read of
// a drift check is unchecked.
func (l life) withoutAddress(s step, want observation) observation {
	if l.spelling.hides() && addressedBy[l.schema.Name] != "" && s.command == tasks.Drift {
		want.drift = tasks.Unchecked
	}
	return want
}

// comparePlans returns the ways in which a plan breaks the law. A plan that can't see the values assumes the worse case, so it may find
// more risks.
func (l life) comparePlans(want, got observation) (differences []string) {
	if got.secretsFetched > 0 {
		differences = append(differences, "the plan fetches secrets")
	}
	if !slices.Equal(got.refusals, want.refusals) {
		return append(differences, fmt.Sprintf("the plan's refusals are %q, want %q", got.refusals, want.refusals))
	}
	if !slices.Equal(got.actions, want.actions) {
		differences = append(differences, fmt.Sprintf("the plan's actions are %q, want %q", got.actions, want.actions))
	}
	missing := without(want.risks, got.risks)
	if l.spelling.hides() {
		missing = slices.DeleteFunc(missing, want.needsValues)
	}
	if len(missing) > 0 {
		differences = append(differences, fmt.Sprintf("the plan lacks the risks %q", missing))
	}
	if further := without(got.risks, want.risks); len(further) > 0 && !l.spelling.hides() {
		differences = append(differences, fmt.Sprintf("the plan has the further risks %q", further))
	}
	return differences
}

// needsValues reports whether a plan can find a risk only if it sees the values. docs/reference/levels.md lists the losses that a secret
// hides. A secret does not hide that access grows, but it may hide the property.
func (o observation) needsValues(risk string) bool {
	isLoss := func(risk string) bool { return strings.HasPrefix(risk, lossIn) }
	if risk == plancheck.Stateful || risk == plancheck.Destructive {
		return slices.Equal(o.actions, []string{string(diff.ActionUpdate)}) && slices.ContainsFunc(o.risks, isLoss)
	}
	return isLoss(risk) || strings.HasPrefix(risk, accessIn)
}

func without(list, others []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(item string) bool { return slices.Contains(others, item) })
}

// compareRuns returns the ways in which a run breaks the law.
func (l life) compareRuns(s step, want, got observation) (differences []string) {
	if got.result != want.result {
		return []string{fmt.Sprintf("the result is %s, want %s: %s", got.result, want.result, got.errors)}
	}
	if got.drift != want.drift {
		differences = append(differences, fmt.Sprintf("the drift is %q, want %q: %s", got.drift, want.drift, got.errors))
	}
	for _, c := range got.calls {
		if jsonvalue.Contains(c.properties, secret.Mask) || secret.HasReference(c.properties) {
			differences = append(differences, "the "+c.verb+" would write a placeholder")
		}
	}
	if s.rollsBack && len(want.calls) == 0 && len(got.calls) == 2 { // Literals were refused, so they have no requests to compare with.
		for _, d := range differingValues(got.calls[0].previous, got.calls[1].properties) {
			differences = append(differences, "the rollback does not restore the earlier properties: "+d)
		}
	}
	if !slices.Equal(verbs(got.calls), verbs(want.calls)) {
		return append(differences, fmt.Sprintf("the requests are %q, want %q", verbs(got.calls), verbs(want.calls)))
	}

	for i, c := range got.calls {
		expected := l.expected(s, want.calls[i])
		for _, d := range differingValues(expected.properties, c.properties) {
			differences = append(differences, "the "+c.verb+" gets other properties: "+d)
		}
		for _, d := range differingValues(expected.previous, c.previous) {
			differences = append(differences, "the "+c.verb+" gets other previous properties: "+d)
		}
	}
	return differences
}

func verbs(calls []call) []string {
	return collections.Map(calls, func(c call) string { return c.verb })
}

// expected returns what a provider has to get in place of a request with literals.
func (l life) expected(s step, literal call) call {
	switch {
	case l.spelling == asSecrets && s.command == tasks.Drift:
		literal.previous, _ = l.spelling.write(l.schema, literal.previous)
	case l.spelling == asNoEcho && s.command == tasks.Drift: // A drift check opens no sealed value.
		masked := literal.previous
		jsonvalue.Walk(literal.previous, nil, func(path []string, was any) {
			if _, respelled := textOf(kindAt(l.schema, path), was); respelled {
				masked = jsonvalue.ReplaceIn(masked, path, secret.Mask)
			}
		})
		literal.previous = masked
	}
	return literal
}

// differingValues describes each value in which the properties of two requests differ.
func differingValues(want, got object) (differences []string) {
	jsonvalue.Walk([]any{want, got}, nil, func(path []string, _ any) {
		wanted, _ := jsonvalue.At(want, path[1:])
		sent, _ := jsonvalue.At(got, path[1:])
		if !jsonvalue.Equal(wanted, sent) {
			differences = append(differences, fmt.Sprintf("%v is %#v, want %#v", path[1:], sent, wanted))
		}
	})
	return collections.SortUnique(differences)
}
