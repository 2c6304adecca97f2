package state

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

var errCrash = errors.New("the connection broke")

// faulty is an object store that can make a chosen write fail. Writes are numbered from 1, and 0 chooses none.
//
// With before set to 3, the third write fails without reaching the store. With after set to 3, the third write takes effect and then fails,
// as if its response was lost. While down is true, every call fails.
type faulty struct {
	Store  *memory.Objects
	mu     sync.Mutex
	writes int
	keys   []string
	before int
	after  int
	down   bool
	// retries is true if the store retries a call once after a broken connection, as the AWS SDK does. A retried conditional write then
	// conflicts with its first attempt.
	retries bool
	// hooks[n] is a hook that runs before the n-th write reaches the store. It simulates another process.
	hooks map[int]func()
}

func (f *faulty) call(c intercept.Call, do func(objectstore.Store) error) error {
	err := f.try(c, do)
	if f.retries && c.Writes && errors.Is(err, errCrash) {
		return f.try(c, do)
	}
	return err
}

func (f *faulty) try(c intercept.Call, do func(objectstore.Store) error) error {
	f.mu.Lock()
	n := 0
	if c.Writes {
		f.writes++
		n = f.writes
		f.keys = append(f.keys, c.Of)
	}
	then := f.hooks[n]
	broken := f.down || n > 0 && n == f.before
	f.mu.Unlock()
	if broken {
		return errCrash
	}
	if then != nil {
		then()
	}
	err := do(f.Store)
	if n > 0 && n == f.after {
		return errCrash
	}
	return err
}

var start = time.Date(2026, 11, 29, 21, 0, 0, 0, time.UTC)

// newStore returns an empty store, its fault injector, and the clock.
func newStore(t *testing.T) (*Store, *faulty, *clocktest.Fake) {
	t.Helper()
	clk := clocktest.NewFake(start)
	clk.AutoAdvance = true
	f := &faulty{Store: &memory.Objects{Now: clk.Now}}
	return &Store{Objects: intercept.Objects(f.call), Clock: clk}, f, clk
}

func put(t *testing.T, s *Store, key, body string) string {
	t.Helper()
	etag, err := s.Objects.Put(t.Context(), key, []byte(body), objectstore.Condition{})
	if err != nil {
		t.Fatal(err)
	}
	return etag
}

func body(t *testing.T, s *Store, key string) string {
	t.Helper()
	o, err := s.Objects.Get(t.Context(), key)
	if errors.Is(err, objectstore.ErrNotFound) {
		return ""
	}
	if err != nil {
		t.Fatal(err)
	}
	return string(o.Body)
}

// rec returns a small state whose content depends on n.
func rec(stack string, n string) *Record {
	return &Record{
		StackName: stack, Region: "eu-west-1", Outputs: map[string]any{"N": n},
		Resources: map[string]*Resource{"R": {PhysicalID: "p" + n, ResourceType: "AWS::SQS::Queue", Properties: map[string]any{}}},
	}
}

func save(t *testing.T, s *Store, r *Record, etag string) string {
	t.Helper()
	etag, err := s.Save(t.Context(), r, etag)
	if err != nil {
		t.Fatal(err)
	}
	return etag
}

// failing returns a view of s in which one kind of call, such as "get" or "list", returns err for the keys that end in suffix.
func failing(s *Store, call, suffix string, err error) *Store {
	view := *s
	view.Objects = intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if strings.HasPrefix(c.Name, call) && strings.HasSuffix(c.Of, suffix) {
			return err
		}
		return do(s.Objects)
	})
	return &view
}

// reloaded saves the state of stack App in an empty store, and returns it as the next process reads it.
func reloaded(t *testing.T, r *Record) *Record {
	t.Helper()
	s, _, _ := newStore(t)
	save(t, s, r, "")
	return load(t, s).rec
}

func decoded(t *testing.T, text string) *Record {
	t.Helper()
	r, err := Decode([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func wantEqual[T any](t *testing.T, what string, want, got T) {
	t.Helper()
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("%s (-want +got):\n%s", what, d)
	}
}
