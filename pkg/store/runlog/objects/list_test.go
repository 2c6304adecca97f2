package objects_test

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/pagedlist"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

func TestAListingOfRunsEndsAtItsLimit(t *testing.T) {
	const runs = 2100
	bucket := &memory.Objects{}
	writer := &objects.Store{Objects: bucket}
	for age := range runs {
		id := fmt.Sprint("run-", age)
		h := runlog.Header{
			RunID: id, Root: id, Status: runlog.StatusClosed, CreatedAt: time.Unix(int64(1_900_000_000-age), 0),
			Stack: addrs.StackRef{Name: fmt.Sprint("Stack", age/2)},
		}
		if _, err := writer.CreateRun(t.Context(), h); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		name, stack         string
		limit, found, pages int
		last                string
	}{
		{"a recent run", "Stack3", 1, 1, 1, "run-6"},
		{"the last run of a page", "Stack499", 2, 2, 1, "run-999"},
		{"the first run of the next page", "Stack500", 1, 1, 2, "run-1000"},
		{"runs of two pages", "", 1001, 1001, 2, "run-1000"},
		{"fewer runs than the limit", "Stack3", 5, 2, 3, "run-7"},
		{"no limit", "Stack1049", 0, 2, 3, "run-2099"},
	} {
		pages := 0
		reader := &objects.Store{Objects: pagedlist.Objects{Objects: bucket, OnPage: func() { pages++ }}}
		got, err := reader.ListRuns(t.Context(), runlog.Filter{Stack: addrs.StackRef{Name: c.stack}, Limit: c.limit})
		if err != nil || len(got) != c.found {
			t.Fatalf("%s: got %d runs and the error %v, want %d runs", c.name, len(got), err, c.found)
		}
		if last := got[len(got)-1].RunID; last != c.last || pages != c.pages {
			t.Errorf("%s: got runs up to %s from %d pages, want %s and %d", c.name, last, pages, c.last, c.pages)
		}
	}
}

// longHistory stores deployments of 30 stacks, the newest of which is d0. It returns a store that counts its pages and its reads.
func longHistory(t *testing.T, deployments int) (s *objects.Store, pages, reads *atomic.Int32) {
	bucket := &memory.Objects{}
	writer := &objects.Store{Objects: bucket}
	for age := range deployments {
		root := fmt.Sprint("d", age)
		for n := range 31 {
			h := runlog.Header{RunID: root, Root: root, Status: runlog.StatusClosed, CreatedAt: time.Unix(int64(1_900_000_000-age), int64(n))}
			if n > 0 {
				h.Stack.Name = fmt.Sprint("S", n)
				h.RunID += "-" + h.Stack.Name
			}
			if _, err := writer.CreateRun(t.Context(), h); err != nil {
				t.Fatal(err)
			}
		}
	}

	pages = new(atomic.Int32)
	reads = new(atomic.Int32)
	paged := pagedlist.Objects{Objects: bucket, OnPage: func() { pages.Add(1) }}
	return &objects.Store{Objects: intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if c.Name == "get" {
			reads.Add(1)
		}
		return do(paged)
	})}, pages, reads
}

func TestAListingReadsOnlyWhatItsFilterNeeds(t *testing.T) {
	s, pages, reads := longHistory(t, 100)

	for _, c := range []struct {
		name                string
		filter              runlog.Filter
		found, pages, reads int
	}{
		{"brief children need no read", runlog.Filter{BriefChildren: true, Limit: 20}, 20 * 31, 1, 20},
		{"a recent deployment needs one page", runlog.Filter{Root: "d3"}, 31, 1, 31},
		{"a deployment at the end of a page needs the next one too", runlog.Filter{Root: "d31"}, 31, 2, 31},
		{"a deployment without an entry needs all pages", runlog.Filter{Root: "none"}, 0, 4, 0},
	} {
		pages.Store(0)
		reads.Store(0)
		runs, err := s.ListRuns(t.Context(), c.filter)
		if err != nil {
			t.Fatal(err)
		}

		got := [3]int{len(runs), int(pages.Load()), int(reads.Load())}
		if want := [3]int{c.found, c.pages, c.reads}; got != want {
			t.Errorf("%s: the runs, pages and reads are %v, want %v", c.name, got, want)
		}
	}
}

func TestAListingFindsARunThatASlowerClockHasCreated(t *testing.T) {
	s, _, _ := longHistory(t, 40)
	late := runlog.Header{RunID: "nested", Root: "d31", Status: runlog.StatusClosed, CreatedAt: time.Unix(1_900_000_000-35, 0)}
	if _, err := s.CreateRun(t.Context(), late); err != nil {
		t.Fatal(err)
	}

	runs, err := s.ListRuns(t.Context(), runlog.Filter{Root: "d31"})
	if err != nil {
		t.Fatal(err)
	}
	if len(runs) != 32 {
		t.Errorf("%d runs are listed, want 32", len(runs))
	}
}

func TestEntriesWithoutARunDoNotCountTowardsTheLimit(t *testing.T) {
	s, _, _ := longHistory(t, 5)
	for _, id := range []string{"d0-S1", "d1-S1"} {
		if err := s.Objects.Delete(t.Context(), layout.LogHeader.Key(id), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
	}

	runs, err := s.ListRuns(t.Context(), runlog.Filter{Stack: addrs.StackRef{Name: "S1"}, Limit: 2})
	if err != nil {
		t.Fatal(err)
	}
	if got := collections.Map(runs, func(h runlog.Header) string { return h.RunID }); !slices.Equal(got, []string{"d2-S1", "d3-S1"}) {
		t.Errorf("the listing is %v, want the runs of d2 and d3", got)
	}
}
