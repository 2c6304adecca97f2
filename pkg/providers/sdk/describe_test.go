package sdk

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestTheLastPollIsTheReadUnlessAWriteFollowsIt(t *testing.T) {
	for want, facets := range map[int][]Facet[int]{
		1: nil,
		2: {{AfterCreate: true, Put: func(context.Context, *Call[int]) error { return nil }}},
	} {
		requests := 0
		describe := func() (*int, error) {
			requests++
			return new(requests), nil
		}
		m := &machine[int]{clock: clock.Real{}, client: func(string, string) int { return 0 }, kind: Kind[int]{
			Facets: facets,
			Create: func(context.Context, *Call[int]) (string, error) { return "id", nil },
			Stable: func(_ context.Context, c *Call[int]) (Level, error) { return Settled, Err(Describe(c, describe)) },
			Read: func(_ context.Context, c *Call[int]) (Live, error) {
				n, err := Describe(c, describe)
				return Live{Attributes: map[string]any{"response": *n}}, err
			},
		}}
		done, err := m.Create(t.Context(), provider.Request{})
		if err != nil || requests != want || done.Attributes["response"] != want {
			t.Errorf("got %v after %d requests, %v, want the last of %d responses", done.Attributes, requests, err, want)
		}
	}
}
