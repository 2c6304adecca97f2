package objects_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/pagedlist"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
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
