package drift

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
)

func TestAnUnfinishedResourceIsNotInSync(t *testing.T) {
	for name, c := range map[string]struct {
		mark       *provider.Unfinished
		live, want string
	}{
		"it has the new value":         {&provider.Unfinished{}, `"TaskDefinition":"web:2"`, "its update is unfinished"},
		"somebody has changed it back": {&provider.Unfinished{}, `"TaskDefinition":"web:1"`, "its update is unfinished, and AWS has another value for TaskDefinition"},
		"it is new":                    {&provider.Unfinished{Create: true}, `"TaskDefinition":"web:2"`, "its create is unfinished"},
		"it has no mark":               {nil, `"TaskDefinition":"web:2"`, ""},
	} {
		s := subject(t, "ECS::Service", `"TaskDefinition":"web:2"`, `"TaskDefinition":"web:1"`)
		s.UnsettledProperties = []string{"TaskDefinition"}
		if c.mark != nil {
			unfinished.Mark(s.Resource, *c.mark)
		}

		if got := s.WhyUnfinished(parsed(t, c.live)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTheWeightsOfAnUnfinishedTrafficShiftAreNotOverwrittenDrift(t *testing.T) {
	live := parsed(t, `"FunctionVersion":"1","RoutingConfig":{"AdditionalVersionWeights":[{"FunctionVersion":"2","FunctionWeight":0.1}]}`)
	rollback := Write{Changed: []string{"FunctionVersion"}, Desired: parsed(t, `"FunctionVersion":"1"`), Route: provider.RouteSDK}

	for _, isUnfinished := range []bool{true, false} {
		s := created(t, "Lambda::Alias", `"FunctionVersion":"1"`, "=")
		s.Properties = parsed(t, `"FunctionVersion":"2"`)
		if isUnfinished {
			s.UnsettledProperties = []string{"FunctionVersion"}
			unfinished.Mark(s.Resource, provider.Unfinished{Partial: true, Spreading: true})
		}

		if _, overwritten := s.Overwritten(rollback, live)["RoutingConfig"]; overwritten == isUnfinished {
			t.Errorf("unfinished is %t, and the weights count as overwritten: %t", isUnfinished, overwritten)
		}
	}
}
