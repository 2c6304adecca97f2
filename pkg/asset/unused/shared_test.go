package unused

import (
	"context"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAgainReadsABucketThatWasRegisteredAfterTheSearch(t *testing.T) {
	own := &memory.Objects{Now: func() time.Time { return now }}
	other := &memory.Objects{Now: own.Now}
	saveStack(t, own, "cdkd", "web", hash("a"), &state.AssetUse{})
	saveStack(t, other, "cdkd", "web", hash("b"), &state.AssetUse{})
	s := memoryStorage{}
	for _, c := range []string{"a", "b", "c"} {
		s.add(hash(c), 40*day, true)
	}
	registered := []StateBucket{{Name: "own", Own: true}}
	buckets := func(context.Context) ([]StateBucket, error) { return registered, nil }
	found, err := FindShared(t.Context(), own, buckets, []Storage{s}, now.Add(-30*day), now)
	if err != nil || len(found.Unused) != 2 {
		t.Fatalf("the unused assets are %v, want two: %v", found.Unused, err)
	}
	registered = append(registered, StateBucket{Name: "other", Objects: other})
	if err := found.Again(t.Context(), own, now); err != nil || len(found.Unused) != 1 || found.Unused[0].Name != hash("c") {
		t.Errorf("the unused assets are %v, want only the one that neither bucket needs: %v", found.Unused, err)
	}
}
