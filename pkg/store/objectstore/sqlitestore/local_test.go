package sqlitestore_test

import (
	"bytes"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/objectstoretest"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/sqlitestore"
)

func open(t testing.TB, path string, clk clock.Clock) *sqlitestore.Store {
	t.Helper()
	db, err := localdb.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	s, err := sqlitestore.New(db, clk)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestTheLocalStoreKeepsTheContract(t *testing.T) {
	objectstoretest.Run(t, func(t *testing.T) objectstore.Store {
		return open(t, filepath.Join(t.TempDir(), "slipway.db"), nil)
	})
}

// TestTwoConnectionsKeepTheContract spreads the calls over two connections to one file, as two processes would.
func TestTwoConnectionsKeepTheContract(t *testing.T) {
	objectstoretest.Run(t, func(t *testing.T) objectstore.Store {
		path := filepath.Join(t.TempDir(), "slipway.db")
		stores := [2]*sqlitestore.Store{open(t, path, nil), open(t, path, nil)}
		var n atomic.Int64
		return intercept.Objects(func(_ intercept.Call, do func(objectstore.Store) error) error { return do(stores[n.Add(1)%2]) })
	})
}

func TestKeysThatS3RefusesAreRefused(t *testing.T) {
	s := open(t, filepath.Join(t.TempDir(), "slipway.db"), nil)
	for _, key := range []string{"", string(bytes.Repeat([]byte("k"), 1025)), "a\xffb"} {
		if _, err := s.Put(t.Context(), key, nil, objectstore.Condition{}); err == nil {
			t.Errorf("a key of %d bytes was accepted", len(key))
		}
		if _, err := s.Get(t.Context(), key); err == nil {
			t.Errorf("reading a key of %d bytes was accepted", len(key))
		}
	}
}

func TestLastModifiedComesFromTheClock(t *testing.T) {
	clk := clocktest.NewFake(time.Date(2026, 3, 4, 5, 6, 7, 8_000_000, time.UTC))
	s := open(t, filepath.Join(t.TempDir(), "slipway.db"), clk)
	if _, err := s.Put(t.Context(), "k", nil, objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	clk.Advance(time.Minute)
	got, err := s.Head(t.Context(), "k")
	if want := clk.Now().Add(-time.Minute); err != nil || !got.LastModified.Equal(want) {
		t.Fatalf("LastModified = %v, %v, want %v", got.LastModified, err, want)
	}
}

func TestObjectsSurviveReopening(t *testing.T) {
	path := filepath.Join(t.TempDir(), "dir", "a file?#%.db")
	if _, err := open(t, path, nil).Put(t.Context(), "k", []byte("body"), objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	o, err := open(t, path, nil).Get(t.Context(), "k")
	if err != nil || string(o.Body) != "body" {
		t.Fatalf("Get = %q, %v", o.Body, err)
	}
}

func BenchmarkPutAndGet(b *testing.B) {
	for _, size := range []int{1 << 10, 100 << 10} {
		b.Run(fmt.Sprintf("%dKiB", size>>10), func(b *testing.B) {
			s := open(b, filepath.Join(b.TempDir(), "slipway.db"), nil)
			body := bytes.Repeat([]byte("x"), size)
			for i := 0; b.Loop(); i++ {
				key := fmt.Sprint("k", i%100)
				if _, err := s.Put(b.Context(), key, body, objectstore.Condition{}); err != nil {
					b.Fatal(err)
				}
				if _, err := s.Get(b.Context(), key); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
