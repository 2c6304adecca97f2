package state

import "testing"

func TestABaselineIsCompleteOnlyForThePropertiesThatItWasSetWith(t *testing.T) {
	observed := map[string]any{"DelaySeconds": "5"}
	for _, c := range []struct {
		name     string
		change   func(*Resource)
		complete bool
	}{
		{"nothing has changed", func(*Resource) {}, true},
		{"a value was redacted", func(r *Resource) { r.ObservedProperties = map[string]any{"DelaySeconds": "***"} }, true},
		{"another tool has stored other properties", func(r *Resource) { r.ObservedProperties = map[string]any{"QueueName": "q"} }, false},
		{"a partial read has replaced it", func(r *Resource) { r.SetBaseline(observed, false, nil) }, false},
		{"an empty read has replaced it", func(r *Resource) { r.SetBaseline(nil, true, nil) }, false},
		{"its mark is damaged", func(r *Resource) { r.Extensions.Baseline = `[]` }, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := rec("App", "1")
			r.Resources["R"].SetBaseline(observed, true, []string{"Tags", "Policy", "Tags"})
			c.change(r.Resources["R"])
			complete, unread := reloaded(t, r).Resources["R"].Baseline()
			wantEqual(t, "complete", c.complete, complete)
			var want []string
			if c.complete {
				want = []string{"Policy", "Tags"}
			}
			wantEqual(t, "unread", want, unread)
		})
	}
}

func TestAnUpdateStoresNoLivePropertiesWhileTheirSecretsAreUnknown(t *testing.T) {
	for _, c := range []struct {
		name    string
		fields  []string
		refused bool
	}{
		{"the baseline was not refused", nil, false},
		{"it was refused without a reason", []string{"observedBaselineRefused", "true"}, true},
		{"it was refused for another reason", []string{"observedBaselineRefused", "true", "observedBaselineRefusalReason", `"other"`}, true},
		{"it was refused for a reference that the update has resolved", []string{"observedBaselineRefused", "true", "observedBaselineRefusalReason", `"incomplete-resolution"`}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			was := decoded(t, resourceWith(c.fields...)).Resources["R"]
			next := &Resource{ObservedProperties: map[string]any{"Password": "live"}}
			was.AfterUpdate(next)
			wantEqual(t, "BaselineRefused", c.refused, next.BaselineRefused())
			wantEqual(t, "whether the live properties were dropped", c.refused, next.ObservedProperties == nil)
		})
	}
}
