package sdk

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/parentlock"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func machineOf(kind Kind[int]) *machine[int] {
	return &machine[int]{kind: kind, client: func(string, string) int { return 0 }, clock: clocktest.NewFake(time.Unix(1e9, 0))}
}

func TestATurnCoversTheWritesAndNoReads(t *testing.T) {
	var calls []string
	note := func(call string) { calls = append(calls, call) }
	m := machineOf(Kind[int]{
		Type: "AWS::ApiGateway::Method", Identity: ByName, LookFirst: true,
		Find:   func(context.Context, *Call[int]) (Found, error) { note("find"); return Found{}, nil },
		Create: func(context.Context, *Call[int]) (string, error) { note("create"); return "id", nil },
		Facets: []Facet[int]{{AfterCreate: true, Put: func(context.Context, *Call[int]) error { note("put"); return nil }}},
		Read:   func(context.Context, *Call[int]) (Live, error) { note("read"); return Live{}, nil },
	})
	var locks parentlock.Set
	progress, err := m.Create(locks.Bind(t.Context(), "api", func() { note("release") }), provider.Request{Type: m.kind.Type})
	if want := []string{"find", "create", "put", "release", "read"}; err != nil || !progress.Done || !slices.Equal(calls, want) {
		t.Errorf("the calls are %v, want %v; the error is %v", calls, want, err)
	}
}

func TestTheLosersOfAConflictDoNotRetryTogether(t *testing.T) {
	m := machineOf(Kind[int]{Create: func(context.Context, *Call[int]) (string, error) {
		return "", &provider.Error{Kind: provider.KindConflict}
	}})
	pauses := map[time.Duration]bool{}
	for _, token := range []string{"a", "b", "c", "d"} {
		progress, err := m.Create(t.Context(), provider.Request{Token: token})
		if wait := progress.RetryAfter; err != nil || wait < time.Second || wait >= 2*time.Second || pauses[wait] {
			t.Errorf("%s waits for %s, after %v; the error is %v", token, wait, pauses, err)
		}
		pauses[progress.RetryAfter] = true
	}
}
