package spec

import "testing"

func TestTheRegionOfAnEnvironmentIsReadInAnyLetterCase(t *testing.T) {
	o := Order{Environments: map[string]any{"prod": map[string]any{"region": "EU-West-1"}}}
	if where, err := o.targetSettings("prod"); err != nil || where["region"] != "eu-west-1" {
		t.Errorf("the settings are %v (%v), want the region eu-west-1", where, err)
	}
}
