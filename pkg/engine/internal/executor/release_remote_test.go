package executor

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
)

func TestOnlyGroupsThatCanEndAWaveEarlyAreWatched(t *testing.T) {
	for _, c := range []struct {
		name         string
		awaited, own [][]string
		others       bool
	}{
		{"nothing waits", nil, nil, false},
		{"something waits for the operation", [][]string{{"a"}, {"a", "b"}}, [][]string{{"a"}, {"a", "b"}}, false},
		{"something waits for another one", [][]string{{"b"}}, nil, true},
		{"something waits for the whole wave", [][]string{{"a", "b", "c"}}, nil, false},
		{"something waits for an operation that this wave does not poll", [][]string{{"slow"}}, nil, false},
	} {
		w := runstore.Wave{Awaited: c.awaited, Operations: map[string]json.RawMessage{"a": nil, "b": nil, "c": nil}}
		if own, others := earlyGroups(w, "a"); !reflect.DeepEqual(own, c.own) || others != c.others {
			t.Errorf("%s: earlyGroups = %v, %t, want %v, %t", c.name, own, others, c.own, c.others)
		}
	}
}
