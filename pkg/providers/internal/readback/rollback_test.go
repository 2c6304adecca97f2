package readback

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestWhichKeptSettingsOfAUserPoolAreUnrestored(t *testing.T) {
	type object = map[string]any
	sms := object{"SmsConfiguration": object{"SnsCallerArn": "arn:aws:iam::111111111111:role/new"}}
	tier := object{"UserPoolTier": "PLUS"}

	for name, c := range map[string]struct {
		previous, attempted, former, live object
		want                              []string
	}{
		"an SMS role that the pool did not have": {previous: sms, former: object{"SmsConfiguration": nil}, live: sms, want: []string{"SmsConfiguration"}},
		"a setting without a former value":       {previous: tier, live: tier, want: []string{"UserPoolTier"}},
		"a setting that had this value before":   {previous: tier, former: tier, live: tier},
		"a setting that has another value now":   {previous: tier, live: object{"UserPoolTier": "LITE"}},
		"a failed update that has set it":        {previous: tier, attempted: tier, live: tier, want: []string{"UserPoolTier"}},
		"a failed update that has not set it":    {previous: tier, attempted: object{"UserPoolTier": "LITE"}, live: tier},
	} {
		req := provider.Request{Type: "AWS::Cognito::UserPool", Undoing: true, Previous: c.previous, Attempted: c.attempted, Former: c.former}

		if got := Unrestored(req, nil, c.live); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q is not restored, want %q", name, got, c.want)
		}
	}
}
