package sdk

import (
	"context"
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

func TestChangesAreAppliedToTheLiveConfiguration(t *testing.T) {
	o := overlay{resourcetype.Replacing{Open: "Config", Linked: []string{"Code Location"}, Derived: "Size"}, func([]string) bool { return false }}
	object := func(text string) map[string]any { return Filled(Parsed(text), nil) }
	for name, c := range map[string]struct{ was, is, live, want string }{
		"undeclared":     {`{"A": 1}`, `{"A": 2}`, `{"A": 1, "On": false, "Size": 3}`, `{"A": 2, "On": false}`},
		"removed":        {`{"A": 1}`, `{}`, `{"A": 1}`, `{}`},
		"drifted":        {`{"A": 1}`, `{"A": 1}`, `{"A": 5}`, `{"A": 5}`},
		"an open object": {`{"Config": {"A": 1}}`, `{"Config": {"A": 2}}`, `{"Config": {"A": 1, "ACL": "x"}}`, `{"Config": {"A": 2, "ACL": "x"}}`},
		"a document":     {`{"Doc": {"A": 1}}`, `{"Doc": {"A": 2}}`, `{"Doc": {"A": 1, "B": 1}}`, `{"Doc": {"A": 2}}`},
		"a partial read": {`{"Doc": {"A": 1, "B": 1}}`, `{"Doc": {"A": 1, "B": 1}}`, `{"Doc": {"A": 1}}`, `{"Doc": {"A": 1, "B": 1}}`},
		"linked":         {`{"Location": "a"}`, `{"Location": "b"}`, `{"Code": "old"}`, `{"Location": "b"}`},
	} {
		if got := o.object(nil, object(c.was), object(c.is), object(c.live)); !Same("", "", got, object(c.want)) {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

// updateWithDeniedReads changes the description of a rule that was disabled outside the app. It returns the rule's live properties.
func updateWithDeniedReads(t *testing.T, denied func(*Call[*store]) bool) (map[string]any, error) {
	t.Helper()
	rule := &thing{properties: map[string]any{"Description": "old", "State": "DISABLED"}}
	b := newBench(t, Kind[*store]{
		Type: "AWS::Events::Rule",
		Facets: []Facet[*store]{{Properties: []string{"Description", "State"}, Put: func(_ context.Context, c *Call[*store]) error {
			rule.properties = c.Properties
			return nil
		}}},
		Read: func(_ context.Context, c *Call[*store]) (Live, error) {
			if denied(c) {
				return Live{}, coded("AccessDenied")
			}
			return Live{Properties: rule.properties}, nil
		},
	})

	req := update(map[string]any{"Description": "old"}, map[string]any{"Description": "new"})
	req.Type = "AWS::Events::Rule"
	_, err := b.runStep(b.p.Update, req)
	return rule.properties, err
}

func TestAConfigurationThatCannotBeReadIsNotReplaced(t *testing.T) {
	for name, denied := range map[string]func(*Call[*store]) bool{
		"every read is denied":           func(*Call[*store]) bool { return true },
		"only a separate call is denied": func(c *Call[*store]) bool { return len(c.AlsoRead) > 0 },
	} {
		live, err := updateWithDeniedReads(t, denied)

		if failure, _ := errors.AsType[*provider.Error](err); failure == nil || !failure.NoEffect {
			t.Errorf("%s: the error is %v, want one without an effect", name, err)
		}
		if want := map[string]any{"Description": "old", "State": "DISABLED"}; !Same("", "", live, want) {
			t.Errorf("%s: the rule is %v, want %v", name, live, want)
		}
	}
}

func TestAnUpdateKeepsTheSettingsThatItMayRead(t *testing.T) {
	live, err := updateWithDeniedReads(t, func(*Call[*store]) bool { return false })
	if err != nil {
		t.Fatal(err)
	}

	if want := map[string]any{"Description": "new", "State": "DISABLED"}; !Same("", "", live, want) {
		t.Errorf("the rule is %v, want %v", live, want)
	}
}
