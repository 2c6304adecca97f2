package scheduler

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/scheduler"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider/providertest"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

func TestEveryFieldOfATargetIsSentAndReadBack(t *testing.T) {
	typ, _ := schema.Lookup("AWS::Scheduler::Schedule")
	for _, name := range []string{"Target", "FlexibleTimeWindow"} {
		given := map[string]any{name: providertest.Sample(typ, name)}
		for _, path := range resourcetype.Of(typ.Name).Unsent { // Skip the fields that only Cloud Control can send.
			delete(given[name].(map[string]any), strings.TrimPrefix(path, name+"."))
		}
		var in scheduler.CreateScheduleInput
		if err := sdk.Into(given, &in, nil); err != nil {
			t.Fatalf("converting %s: %v", name, err)
		}
		if live := sdk.From(typ.Name, in, nil); !sdk.Same(typ.Name, name, live[name], given[name]) {
			t.Errorf("given %v\nread  %v", given[name], live[name])
		}
	}
}
