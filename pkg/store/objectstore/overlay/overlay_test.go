package overlay_test

import (
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/objectstoretest"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/overlay"
)

func TestConformance(t *testing.T) {
	objectstoretest.Run(t, func(*testing.T) objectstore.Store {
		return &overlay.Store{Base: &memory.Objects{}, Clock: clock.Real{}}
	})
}

func TestWritesHideTheBaseAndNeverReachIt(t *testing.T) {
	ctx := t.Context()
	base := &memory.Objects{}
	etags := map[string]string{}
	for _, key := range []string{"changed", "deleted", "kept", "private/hidden", "private/taken"} {
		var err error
		if etags[key], err = base.Put(ctx, key, []byte("old"), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
	}
	before := base.Bodies("")
	s := &overlay.Store{Base: base, Clock: clock.Real{}, Private: func(key string) bool { return strings.HasPrefix(key, "private/") }}
	for _, c := range []struct {
		key  string
		cond objectstore.Condition
		want error
	}{
		{"kept", objectstore.Condition{IfNoneMatch: true}, objectstore.ErrPrecondition},
		{"changed", objectstore.Condition{IfMatch: etags["changed"]}, nil},
		{"changed", objectstore.Condition{IfMatch: etags["changed"]}, objectstore.ErrPrecondition},
		{"private/taken", objectstore.Condition{IfNoneMatch: true}, nil},
	} {
		if _, err := s.Put(ctx, c.key, []byte("new"), c.cond); !errors.Is(err, c.want) {
			t.Errorf("writing %s with %+v: got %v, want %v", c.key, c.cond, err, c.want)
		}
	}
	if err := s.Delete(ctx, "deleted", objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	infos, err := s.List(ctx, "", objectstore.Bounds{})
	if err != nil {
		t.Fatal(err)
	}
	var seen []string
	for _, info := range infos {
		o, err := s.Get(ctx, info.Key)
		if err != nil {
			t.Fatal(err)
		}
		seen = append(seen, info.Key+"="+string(o.Body))
	}
	if got, want := strings.Join(seen, " "), "changed=new kept=old private/taken=new"; got != want {
		t.Errorf("the store has %s, want %s", got, want)
	}
	if now := base.Bodies(""); !maps.Equal(now, before) {
		t.Errorf("the base has %v, and had %v", now, before)
	}
}

func TestAnUncheckedWriteReadsNothingAndGetsTheETagOfTheCaller(t *testing.T) {
	// Base is nil, so a read of it would panic.
	s := &overlay.Store{Unchecked: func(cond objectstore.Condition) string { return "after " + cond.IfMatch }}
	for _, previous := range []string{"first", "stale"} {
		etag, err := s.Put(t.Context(), "key", []byte("new"), objectstore.Condition{IfMatch: previous})
		if err != nil || etag != "after "+previous {
			t.Fatalf("the write after %s returns %q, %v", previous, etag, err)
		}
		if info, err := s.Head(t.Context(), "key"); err != nil || info.ETag != etag {
			t.Errorf("got %+v, %v, want the ETag %q", info, err, etag)
		}
	}
	if err := s.Delete(t.Context(), "key", objectstore.Condition{IfMatch: "stale"}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Get(t.Context(), "key"); !errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("reading the deleted object returns %v", err)
	}
}
