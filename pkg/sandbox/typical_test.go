package sandbox

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestAFullWaitTakesThePredictedTime(t *testing.T) {
	const service = "AWS::ECS::Service"
	s, err := Open(t.Context(), t.TempDir(), Options{Speed: 1, Typical: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	endpoint, err := s.Serve()
	if err != nil {
		t.Fatal(err)
	}
	for wait, want := range map[provider.WaitMode]time.Duration{provider.WaitDefault: 900 * time.Millisecond, provider.WaitFull: 45900 * time.Millisecond} {
		c := Client{Endpoint: endpoint, FullWait: wait == provider.WaitFull}
		token := "token" + string(wait)
		if _, err := c.Create(t.Context(), service, token, nil, token); err != nil {
			t.Fatal(err)
		}
		taken, err := s.Taken(t.Context())
		predicted, _ := Latency(service, opCreate, string(routeDirect), wait)
		if took := taken[token].Done.Sub(taken[token].Asked); took != want || predicted != want {
			t.Errorf("%q takes %s, and %s are predicted: %v", wait, took, predicted, err)
		}
	}
}
