package cloudcontrol

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestARemovedSettingThatExposesSomethingIsReset(t *testing.T) {
	for name, c := range map[string]struct{ live, patch string }{
		"AWS has the removed value":   {`{"MapPublicIpOnLaunch":true}`, `[{"op":"add","path":"/MapPublicIpOnLaunch","value":false}]`},
		"AWS has the default already": {`{"MapPublicIpOnLaunch":false}`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := &scripted{event: event(types.OperationUpdate, types.OperationStatusInProgress, "id"), model: c.live}
			req := provider.Request{
				Type: "AWS::EC2::Subnet", PhysicalID: "id", Previous: map[string]any{"MapPublicIpOnLaunch": true}, Properties: map[string]any{},
			}

			if _, err := with(s).Update(t.Context(), req); err != nil {
				t.Fatal(err)
			}

			if s.patch != c.patch {
				t.Errorf("the patch is %s, want %s", s.patch, c.patch)
			}
		})
	}
}
