package ec2

import (
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// gateway is a fake EC2 with one NAT gateway in the given state.
func gateway(state string) sdktest.Service {
	one := "<natGatewayId>nat-1</natGatewayId><state>" + state + "</state><failureCode>InsufficientFreeAddressesInSubnet</failureCode><failureMessage>full</failureMessage>"
	return func(_ *http.Request, sent string) (int, string) {
		form, _ := url.ParseQuery(sent)
		return http.StatusOK, fmt.Sprintf("<%sResponse><natGatewaySet><item>%s</item></natGatewaySet><natGateway>%s</natGateway></%[1]sResponse>", form.Get("Action"), one, one)
	}
}

func TestTheWaitModesOfANATGateway(t *testing.T) {
	for _, c := range []struct {
		state string
		wait  provider.WaitMode
		done  bool
		kind  provider.Kind
	}{
		{"pending", provider.WaitNone, true, ""},
		{"pending", provider.WaitDefault, false, ""},
		{"pending", provider.WaitFull, false, ""},
		{"available", provider.WaitDefault, true, ""},
		{"available", provider.WaitFull, true, ""},
		{"failed", provider.WaitDefault, false, provider.KindFailed},
	} {
		p := sdktest.Provider(t, Service(), "AWS::EC2::NatGateway", clocktest.NewFake(time.Unix(0, 0)), gateway(c.state))
		progress, err := p.Create(t.Context(), provider.Request{
			Type: "AWS::EC2::NatGateway", LogicalID: "Nat", Token: "t", Operation: "o", Wait: c.wait, Properties: map[string]any{"SubnetId": "subnet-1"},
		})
		if progress.Done != c.done || provider.KindOf(err) != c.kind {
			t.Errorf("%s, wait %q: done %t, %v", c.state, c.wait, progress.Done, err)
		}
		if err == nil && !c.done && progress.Handle == nil {
			t.Errorf("%s, wait %q: there is no handle", c.state, c.wait)
		}
	}
}
