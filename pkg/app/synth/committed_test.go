package synth

import (
	"errors"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
)

func TestTheSandboxNamesTheEnvironmentOfACommittedLookup(t *testing.T) {
	const team = "ssm:account=123456789012:parameterName=/team:region=us-east-1"
	c := &contextFiles{
		saved:   map[string]any{"ssm:account=111122223333:parameterName=/team:region=eu-west-1": "shop"},
		session: map[string]any{team: "an earlier failure"},
	}
	local := &lookup.UnavailableError{Kind: "ssm", Local: true}
	if got := c.adviseCommitted(team, local); !strings.HasSuffix(got, "add --account 111122223333 --region eu-west-1.") {
		t.Errorf("got the advice %q", got)
	}
	if got := c.adviseCommitted(strings.Replace(team, "/team", "/other", 1), local); got != "" {
		t.Errorf("another parameter has the advice %q", got)
	}
	if got := c.adviseCommitted(team, errors.New("denied")); got != "" {
		t.Errorf("an error of AWS has the advice %q", got)
	}
}
