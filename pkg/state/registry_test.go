package state

import (
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestOnlyAMarkerOfOurPrefixIsRemoved(t *testing.T) {
	for prefix, left := range map[string]string{"cdkd": "", "theirs": "theirs"} {
		ctx := t.Context()
		s := &Store{Objects: &memory.Objects{}}
		_, put := s.Objects.Put(ctx, registryKey("App", "eu-west-1"), []byte(`{"prefix":"`+prefix+`"}`), objectstore.Condition{})
		removed := s.Unregister(ctx, "App", "eu-west-1")
		got, read := s.PrefixOf(ctx, "App", "eu-west-1")
		if err := errors.Join(put, removed, read); err != nil || got != left {
			t.Errorf("%s: %q is left, %v", prefix, got, err)
		}
	}
}
