package drift

import (
	"strings"
	"testing"
)

const balancer = "ElasticLoadBalancingV2::LoadBalancer"

// attributes returns a load balancer's property with attributes that are written as KEY=VALUE.
func attributes(pairs ...string) string {
	var items []string
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		items = append(items, `{"Key":"`+key+`","Value":"`+value+`"}`)
	}
	return `"LoadBalancerAttributes":[` + strings.Join(items, ",") + `]`
}

func TestAnAttributeThatAWSKeepsStaysInTheBaseline(t *testing.T) {
	const logs, short, long = "access_logs.s3.enabled=true", "idle_timeout.timeout_seconds=30", "idle_timeout.timeout_seconds=90"

	for name, c := range map[string]struct{ sent, read, live, want string }{
		"it is removed":                {attributes(short), attributes(logs, short), attributes(logs, short), ""},
		"another one changes":          {attributes(long), attributes(logs, long), attributes(logs, long), ""},
		"the read is too early":        {attributes(long), attributes(logs, short), attributes(logs, long), ""},
		"somebody turns it off later":  {attributes(short), attributes(logs, short), attributes(short, "access_logs.s3.bucket=b"), "LoadBalancerAttributes"},
		"somebody reverts another one": {attributes(long), attributes(logs, short), attributes(logs, short), "LoadBalancerAttributes"},
	} {
		before := created(t, balancer, attributes(logs, short), "=")
		after := subject(t, balancer, c.sent, c.read)
		AfterUpdate(nil, before.Resource, after.Resource, []string{}, nil)

		if got := outcome(after, parsed(t, c.live)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAnAttributeThatAWSHasAddedIsNotDrift(t *testing.T) {
	const timeout, added = "idle_timeout.timeout_seconds=30", "new_feature.mode=monitor"
	const gap = "LoadBalancerAttributes: not in the baseline"

	for name, c := range map[string]struct{ baseline, live, want string }{
		"it is new":                {attributes(timeout), attributes(timeout, added), gap},
		"it is the only one":       {`"Name":"web"`, `"Name":"web",` + attributes(added), gap},
		"a known one is set too":   {attributes(timeout), attributes(timeout, added, "waf.fail_open.enabled=true"), "LoadBalancerAttributes, " + gap},
		"it changes after a while": {attributes(added), attributes("new_feature.mode=off"), "LoadBalancerAttributes"},
	} {
		s := created(t, balancer, ``, c.baseline)

		if got := outcome(s, parsed(t, c.live)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
