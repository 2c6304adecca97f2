package admission

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func TestTheRegionsOfARuleAreReadInAnyLetterCase(t *testing.T) {
	p, err := ParsePolicy([]byte(`{"version": 1, "rules": [{"principals": ["*"], "stacks": ["*"], "regions": ["EU-*"], "commands": ["deploy"]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	for region, want := range map[string]bool{"eu-west-1": true, "us-east-1": false} {
		if got := p.Rules[0].allowsRegion(Ask{Stack: addrs.StackRef{Region: region}}); got != want {
			t.Errorf("%s is allowed: %v, want %v", region, got, want)
		}
	}
}
