package custom

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
)

// placedHandlers gives the function subnets, and signs its response URL for a region.
type placedHandlers struct {
	*handlers
	subnets   []string
	signedFor string
}

func (h placedHandlers) GetFunctionConfiguration(context.Context, *lambda.GetFunctionConfigurationInput, ...func(*lambda.Options)) (*lambda.GetFunctionConfigurationOutput, error) {
	return &lambda.GetFunctionConfigurationOutput{State: types.StateActive, VpcConfig: &types.VpcConfigResponse{SubnetIds: h.subnets}}, nil
}

func (h placedHandlers) URL(_ context.Context, key string) (string, time.Time, error) {
	return "https://bucket/" + key + "?X-Amz-Credential=KEY%2F20270101%2F" + h.signedFor + "%2Fs3%2Faws4_request", time.Time{}, nil
}

func TestASilentHandlerThatMayNotReachItsURLIsExplained(t *testing.T) {
	const cause = "is in a VPC and must reach S3 in us-east-1, because the response bucket of eu-west-1"
	for name, c := range map[string]struct {
		subnets   []string
		signedFor string
		explained bool
	}{
		"in a VPC, with a URL of another region": {[]string{"subnet-1"}, "us-east-1", true},
		"in a VPC, with a URL of its own region": {[]string{"subnet-1"}, region, false},
		"outside a VPC":                          {nil, "us-east-1", false},
	} {
		t.Run(name, func(t *testing.T) {
			h := placedHandlers{newHandlers(func(*handlers, event) (string, bool) { return "null", false }), c.subnets, c.signedFor}
			p := &Provider{Functions: func(string, string) Functions { return h }, Responses: h, Clock: h.clk}
			req := request("one", nil)
			sent, err := p.Create(t.Context(), req)
			if err != nil || sent.Handle == nil {
				t.Fatalf("Create returned %+v, %v", sent, err)
			}
			h.clk.Advance(slowResponse)
			if slow, err := p.Poll(t.Context(), req, *sent.Handle); err != nil || strings.Contains(slow.Waiting, cause) != c.explained {
				t.Errorf("after a minute, got %q, %v; want the cause: %t", slow.Waiting, err, c.explained)
			}
			h.clk.Advance(defaultTimeout)
			if _, err := p.Poll(t.Context(), req, *sent.Handle); err == nil || strings.Contains(err.Error(), cause) != c.explained {
				t.Errorf("after the timeout, got %v; want the cause: %t", err, c.explained)
			}
		})
	}
}
