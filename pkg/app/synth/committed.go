package synth

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// environmentField matches the account and the region in the key of a lookup, such as ssm:account=111122223333:parameterName=/a:region=eu-west-1.
var environmentField = lazy.Regexp(`:(account|region)=([a-z0-9-]+)`)

// adviseCommitted returns the next step for a lookup that the sandbox can't perform, if the app's context has its result for another account
// or region. An app that takes its environment from CDK_DEFAULT_ACCOUNT has committed the results for its real account. Otherwise it
// returns "".
func (c *contextFiles) adviseCommitted(key string, err error) string {
	if unavailable, ok := errors.AsType[*lookup.UnavailableError](err); !ok || !unavailable.Local {
		return ""
	}
	anywhere := environmentField().ReplaceAllString(key, "")
	merged := c.merged()
	var choices []string
	for _, other := range slices.Sorted(maps.Keys(merged)) {
		if _, ofThisRun := c.session[other]; ofThisRun || other == anywhere || environmentField().ReplaceAllString(other, "") != anywhere {
			continue
		}
		var flags []string
		for _, field := range environmentField().FindAllStringSubmatch(other, -1) {
			flags = append(flags, "--"+field[1], field[2])
		}
		choices = append(choices, strings.Join(flags, " "))
	}
	if len(choices) == 0 {
		return ""
	}
	return "The app's context has this value for another account or region. If the app takes its env from CDK_DEFAULT_ACCOUNT and CDK_DEFAULT_REGION, add " +
		strings.Join(choices, ", or ") + "."
}
