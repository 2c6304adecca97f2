package conformance

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/measured"
)

// keepsOldValue matches the ways in which the cases say that an emulator's update leaves a value as it was.
var keepsOldValue = regexp.MustCompile(`old value|keeps what it is not|stays when|as it was`)

// checked reports whether a recorded result covers a property. The empty name stands for all properties of the case.
func checked(result, property string) bool {
	if result == pass {
		return true
	}

	rest, partly := strings.CutPrefix(result, "passes without ")
	if !partly || property == "" {
		return false
	}

	skipped, _, _ := strings.Cut(rest, ":")
	return !slices.Contains(strings.Split(skipped, ", "), property)
}

// unsourcedExcuses returns a problem for each claim that an emulator keeps an old value, if neither a source nor the other emulator shows
// that the provider's request changes the value.
func unsourcedExcuses(c Case, recorded results) (problems []string) {
	for _, d := range c.Differs {
		isUpdate := d.Check == "change" || d.Check == "remove"
		if !isUpdate || !keepsOldValue.MatchString(d.Because) || strings.HasPrefix(d.Source, "https://") {
			continue
		}

		properties := d.Properties
		if len(properties) == 0 {
			properties = []string{""}
		}
		uncovered := slices.DeleteFunc(slices.Clone(properties), func(property string) bool {
			return slices.ContainsFunc(emulatorNames, func(other string) bool {
				return other != d.Emulator && checked(recorded[other][d.Check], property)
			})
		})
		if len(uncovered) > 0 {
			problems = append(problems, fmt.Sprintf("%s says that %s keeps an old value in the check %q, and no emulator checks %q. "+
				"AWS may keep it too, so add a \"source\".", c.Name, d.Emulator, d.Check, uncovered))
		}
	}
	return problems
}

func TestAnExcuseForAnOldValueHasASource(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range cases {
		recorded, err := measured.Read[results]("results", c.Name)
		if err != nil {
			t.Fatal(err)
		}
		for _, problem := range unsourcedExcuses(c, recorded) {
			t.Error(problem)
		}
	}
}

func TestAnExcuseForAnOldValueNeedsASourceUnlessTheOtherEmulatorChecks(t *testing.T) {
	for name, test := range map[string]struct {
		source, other string
		problems      int
	}{
		"the other emulator passes":                    {other: pass},
		"the other emulator skips another property":    {other: "passes without Policy, Tags: it has no PutPermission"},
		"the other emulator skips the same property":   {other: "passes without Description, Tags: it has no UpdateEventBus", problems: 1},
		"the other emulator lacks the call":            {other: "lacks UpdateEventBus", problems: 1},
		"a source stands in for the other emulator":    {other: "lacks UpdateEventBus", source: "https://example.com/record"},
		"a remark does not stand in for a source link": {other: "lacks UpdateEventBus", source: "well known", problems: 1},
	} {
		t.Run(name, func(t *testing.T) {
			c := Case{Differs: []Difference{{
				Emulator: "ministack", Check: "remove", Properties: []string{"Description"},
				Because: "UpdateEventBus keeps what it is not given", Source: test.source,
			}}}

			got := unsourcedExcuses(c, results{"moto": {"remove": test.other}})

			if len(got) != test.problems {
				t.Errorf("the problems are %q, want %d", got, test.problems)
			}
		})
	}
}
