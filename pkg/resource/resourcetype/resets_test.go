package resourcetype

import (
	"encoding/json"
	"slices"
	"testing"
)

func TestWhichSettingsOfAUserPoolAreReset(t *testing.T) {
	type object = map[string]any
	protected := object{"UserPoolAddOns": object{"AdvancedSecurityMode": "ENFORCED"}}

	for name, c := range map[string]struct {
		path       string
		current    any
		properties object
		want       bool
	}{
		"the paid tier":                      {path: "UserPoolTier", current: "PLUS", want: true},
		"a tier that a feature needs":        {path: "UserPoolTier", current: "PLUS", properties: protected},
		"a cheaper tier":                     {path: "UserPoolTier", current: "LITE"},
		"short passwords":                    {path: "Policies.PasswordPolicy", current: object{"MinimumLength": json.Number("6")}, want: true},
		"long passwords without a symbol":    {path: "Policies.PasswordPolicy", current: object{"MinimumLength": json.Number("20")}},
		"short passwords with their history": {path: "Policies.PasswordPolicy", current: object{"PasswordHistorySize": json.Number("3")}},
	} {
		resets := ForcedResetsOf("AWS::Cognito::UserPool")
		reset := resets[slices.IndexFunc(resets, func(r ForcedReset) bool { return r.Path == c.path })]
		if got := reset.AppliesTo(c.current, c.properties); got != c.want {
			t.Errorf("%s is reset: %t, want %t", name, got, c.want)
		}
	}
}
