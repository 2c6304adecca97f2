package sdk

import (
	"testing"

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
