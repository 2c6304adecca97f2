package behind_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestNothingIsWrittenAfterAWriteThatHasFailed(t *testing.T) {
	for _, missing := range []string{"r/note", "r/doc", "r/own", "other/doc"} {
		synctest.Test(t, func(t *testing.T) {
			d := &slowStore{latency: always(time.Millisecond), fails: func(c intercept.Call) (bool, bool) { return c.Of == missing, false }}
			s := d.store()
			h := &head{store: s, key: "r/head"}
			h.create(t)
			put(t, s, missing)
			if _, err := h.add(t.Context(), missing); err != nil {
				t.Fatal(err)
			}
			errs := []error{s.Flush(t.Context()), s.Flush(t.Context()), s.Failure("r"), s.Delete(t.Context(), "r/note", objectstore.Condition{})}
			for _, key := range []string{"r/doc2", "r/file", "r/private", "r/lock", "r/last", "shared"} {
				_, err := s.Put(t.Context(), key, nil, objectstore.Condition{})
				errs = append(errs, err)
			}
			_, err := h.add(t.Context(), "more")
			for i, err := range append(errs, err) {
				if !errors.Is(err, errBroken) {
					t.Errorf("without %s, call %d returns %v, want the error of that write", missing, i, err)
				}
			}
			time.Sleep(time.Minute)
			if stored := d.Bodies(""); len(stored) != 1 || len(stored[h.key]) > 0 {
				t.Errorf("without %s, the store has %q, want only the empty head", missing, stored)
			}
		})
	}
}
