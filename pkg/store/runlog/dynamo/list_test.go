package dynamo_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// unreadable is an object store whose reads fail.
type unreadable struct {
	objectstore.Store
	err error
}

func (u unreadable) Get(context.Context, string) (objectstore.Object, error) {
	return objectstore.Object{}, u.err
}

func TestAHeaderThatACallerCannotReadDoesNotBreakTheList(t *testing.T) {
	h := newHistory(t)
	h.store.Objects = &memory.Objects{}
	large := h.header("large", "large", "")
	large.Diagnostics = diag.Errorf("refused", strings.Repeat("x", 450<<10))
	h.create(large)
	h.create(h.header("small", "small", ""))

	h.store.Objects = unreadable{err: diag.Errorf("callers can't read the state bucket", "")}
	runs, err := h.store.ListRuns(t.Context(), runlog.Filter{})
	if err != nil || len(runs) != 2 {
		t.Fatalf("%d runs are listed (%v), want 2", len(runs), err)
	}
	if got := runs[1]; got.RunID != "large" || got.Status != large.Status || !got.CreatedAt.Equal(large.CreatedAt) || !got.Diagnostics.HasErrors() {
		t.Errorf("the large run is listed as %+v, want its ID, status and time, and why the rest is missing", got)
	}
	h.store.Objects = unreadable{err: context.DeadlineExceeded}
	if _, err := h.store.ListRuns(t.Context(), runlog.Filter{}); err == nil {
		t.Error("an outage of S3 is not reported")
	}
}

func TestTheMarkerOfThePointersIsReadUntilItExists(t *testing.T) {
	h := newHistory(t)
	ofWeb := runlog.Filter{Stack: addrs.StackRef{Name: "Web"}, Limit: 1}
	h.list(ofWeb)

	h.deploy("first", "Web")
	h.deploy("second", "Web")
	_, first := h.list(ofWeb)
	got, second := h.list(ofWeb)

	if got != "second-Web" {
		t.Errorf("the listing is %q, want second-Web", got)
	}
	if second != first-1 {
		t.Errorf("the listings read %d and %d items, want the marker only in the first one", first, second)
	}
}

func TestBriefChildrenComeFromTheIndex(t *testing.T) {
	h := newHistory(t)
	for _, id := range []string{"first", "second"} {
		h.create(h.header(id, id, ""))
		h.clock.Advance(time.Second)
		h.create(h.header(id+"-Web", id, "Web"))
		h.clock.Advance(time.Second)
	}

	got, read := h.list(runlog.Filter{BriefChildren: true, Limit: 2})

	if want := "second-Web second first-Web first"; got != want {
		t.Errorf("the listing is %q, want %q", got, want)
	}
	if read != 4+2 {
		t.Errorf("it reads %d items, want 4 of the index and 2 headers", read)
	}
}
