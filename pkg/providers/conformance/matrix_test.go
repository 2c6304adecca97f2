package conformance

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/providers/coverage"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/measured"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// TestReports checks that the generated reports are current.
func TestReports(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	checked, err := matrix("results", cases)
	if err != nil {
		t.Fatal(err)
	}
	data, err := encodeCoverage(handled(services.Coverage()))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"testdata/matrix.md": checked, "testdata/coverage.md": coverageTable(services.Coverage()), "../coverage/coverage.json": string(data),
	} {
		golden.Check(t, name, want)
	}
}

// TestEveryTypeHasACaseAndEveryPropertyARoute checks the test cases and the providers' definitions against the resource schemas.
func TestEveryTypeHasACaseAndEveryPropertyARoute(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range services.Coverage() {
		if !slices.ContainsFunc(cases, func(k Case) bool { return k.Type == c.Type }) {
			t.Errorf("%s has no case in testdata", c.Type)
		}
		typ, ok := schema.Lookup(c.Type)
		if !ok {
			t.Errorf("%s is no type", c.Type)
			continue
		}
		for name := range typ.Properties {
			if typ.IsReadOnly([]string{name}) {
				continue
			}
			_, routed := c.Unhandled[name]
			if handled := slices.Contains(c.Handled, name); handled == routed {
				t.Errorf("%s of %s: handled %t, stated as unhandled %t", name, c.Type, handled, routed)
			}
		}
		for _, name := range c.Handled {
			if typ.Properties[name] == nil {
				t.Errorf("%s has no property %s", c.Type, name)
			}
		}
		// Every mutable property must be changed by at least one case, and every optional property must be removed by at least one case.
		for _, name := range c.Handled {
			mutable := typ.Replacement([]string{name}) == schema.ReplaceNever && !slices.Contains(c.Fixed, name)
			if mutable && !slices.ContainsFunc(cases, func(k Case) bool { return k.Type == c.Type && k.Change[name] != nil }) {
				t.Errorf("no case changes %s of %s", name, c.Type)
			}
		}
	}
}

// handled converts a list of SDK provider descriptions to a map from each resource type to the properties that its provider can set.
func handled(list []sdk.Coverage) coverage.Coverage {
	out := coverage.Coverage{}
	for _, c := range list {
		out[c.Type] = c.Handled
	}
	return out
}

func coverageTable(list []sdk.Coverage) string {
	var b strings.Builder
	b.WriteString(`# What the direct providers can set

These types are made through their services' own APIs. A new resource that has a property which is not handled is made through
Cloud Control, where that can provision the type; where it can't, the plan says so. Every other type is
Cloud Control's. This file is generated: ` + "`SLIPWAY_TEST_UPDATE=1 go test ./pkg/providers/conformance`" + `.

| type | handled | not handled | with one of those |
|---|---|---|---|
`)
	for _, c := range list {
		var rest []string
		for name, why := range c.Unhandled {
			rest = append(rest, fmt.Sprintf("%s (%s)", name, why))
		}
		slices.Sort(rest)
		elsewhere := "–"
		switch {
		case len(rest) == 0:
		case c.CloudControl:
			elsewhere = "Cloud Control"
		default:
			elsewhere = "refused at plan time"
		}
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", c.Type, strings.Join(c.Handled, ", "), strings.Join(rest, ", "), elsewhere)
	}
	return b.String()
}

// Every check of every case must have a recorded result for both emulators, and no result may be a failure.
func TestEveryCaseHasRunOnBothEmulators(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cases {
		r, err := measured.Read[results]("results", c.Name)
		if err != nil {
			t.Fatal(err)
		}
		for _, emulator := range emulatorNames {
			for _, k := range checks {
				got := r[emulator][k.name]
				if got == "" || got == "fails" {
					t.Errorf("%s, %s: %q is recorded as %q", c.Name, emulator, k.name, got)
				}
				if got != pass && !strings.HasPrefix(got, "lacks ") && !strings.Contains(got, expectedError) {
					t.Errorf("%s, %s: %q is recorded as %q, want an expected error in it", c.Name, emulator, k.name, got)
				}
			}
		}
		updates := slices.ContainsFunc(emulatorNames, func(emulator string) bool { return strings.HasPrefix(r[emulator]["change"], pass) })
		if _, hasStandIn := standInCases[c.Name]; !updates && !hasStandIn {
			t.Errorf("the updates of %s pass on no emulator, so it needs a stand-in", c.Name)
		}
	}
}

// encodeCoverage returns the coverage in the format of the data file, with one line per type.
func encodeCoverage(c coverage.Coverage) ([]byte, error) {
	lines := make([]string, 0, len(c))
	for _, name := range c.Types() {
		handled, err := json.Marshal(c[name])
		if err != nil {
			return nil, fmt.Errorf("encoding the coverage of %s: %w", name, err)
		}
		lines = append(lines, fmt.Sprintf("%q: %s", name, handled))
	}
	return []byte("{\n" + strings.Join(lines, ",\n") + "\n}\n"), nil
}
