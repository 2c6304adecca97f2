package runlogtest

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/contract"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// listTests has the contract tests for listing runs.
var listTests = contract.Promises[runlog.Store]{
	"runs are listed newest first":                 listOrder,
	"open runs are listed without the closed ones": listOpen,
	"a filter narrows by every member that is set": listFilter,
	"with brief children, only root runs count":    listBrief,
}

func wantRuns(t *testing.T, s runlog.Store, f runlog.Filter, want ...string) {
	t.Helper()
	runs, err := s.ListRuns(ctx(), f)
	if err != nil {
		t.Fatalf("ListRuns(%+v): %v", f, err)
	}
	got := make([]string, 0, len(runs))
	for _, h := range runs {
		got = append(got, h.RunID)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("ListRuns(%+v) = %v, want %v", f, got, want)
	}
}

func listOrder(t *testing.T, s runlog.Store) {
	for _, r := range []struct {
		id      string
		created int
	}{{"b", 2}, {"a", 3}, {"d", 1}, {"c", 4}} {
		h := header(r.id)
		h.CreatedAt = at(r.created)
		create(t, s, h)
	}
	wantRuns(t, s, runlog.Filter{}, "c", "a", "b", "d")
	wantRuns(t, s, runlog.Filter{Limit: 2}, "c", "a")
	wantRuns(t, s, runlog.Filter{Limit: 10}, "c", "a", "b", "d")
	wantRuns(t, s, runlog.Filter{Since: at(2), Before: at(4)}, "a", "b")
	wantRuns(t, s, runlog.Filter{Before: at(3), Limit: 1}, "b")
	wantRuns(t, s, runlog.Filter{Since: at(3), Open: true}, "c", "a")
	// An update does not change a run's position in the list, but the list shows the updated header.
	h, err := s.Header(ctx(), "d")
	if err != nil {
		t.Fatal(err)
	}
	h.Status = runlog.StatusClosed
	h.Result = runlog.ResultFailed
	h = update(t, s, h)
	wantRuns(t, s, runlog.Filter{}, "c", "a", "b", "d")
	runs, err := s.ListRuns(ctx(), runlog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	equal(t, "listed header", runs[3], h)
}

func listOpen(t *testing.T, s runlog.Store) {
	statuses := []runlog.Status{runlog.StatusNew, runlog.StatusOpen, runlog.StatusSettling, runlog.StatusClosed}
	for i, status := range statuses {
		h := header(string(status))
		h.CreatedAt = at(i)
		h.Status = status
		create(t, s, h)
	}
	wantRuns(t, s, runlog.Filter{Open: true}, "SETTLING", "OPEN", "NEW")
	wantRuns(t, s, runlog.Filter{Open: true, Limit: 2}, "SETTLING", "OPEN")
	wantRuns(t, s, runlog.Filter{Open: true, Stack: stack("None")})
	for _, id := range []string{"NEW", "SETTLING"} {
		h, err := s.Header(ctx(), id)
		if err != nil {
			t.Fatal(err)
		}
		h.Status = runlog.StatusClosed
		h.Result = runlog.ResultFailed
		update(t, s, h)
	}
	wantRuns(t, s, runlog.Filter{Open: true}, "OPEN")
	wantRuns(t, s, runlog.Filter{}, "CLOSED", "SETTLING", "OPEN", "NEW")
}

func listFilter(t *testing.T, s runlog.Store) {
	add := func(id string, created int, root string, ref addrs.StackRef) {
		h := header(id)
		h.CreatedAt = at(created)
		h.Root = root
		h.Stack = ref
		create(t, s, h)
	}
	west := stack("A")
	west.Region = "us-west-2"
	foreign := stack("A")
	foreign.Account = "222222222222"
	add("d1", 1, "d1", addrs.StackRef{})
	add("a1", 2, "d1", stack("A"))
	add("b1", 3, "d1", stack("B"))
	add("d2", 4, "d2", addrs.StackRef{})
	add("a2", 5, "d2", stack("A"))
	add("w2", 6, "d2", west)
	add("f2", 7, "d2", foreign)
	wantRuns(t, s, runlog.Filter{Root: "d1"}, "b1", "a1", "d1")
	wantRuns(t, s, runlog.Filter{Root: "d2", Limit: 3}, "f2", "w2", "a2")
	wantRuns(t, s, runlog.Filter{Stack: addrs.StackRef{Name: "A"}}, "f2", "w2", "a2", "a1")
	wantRuns(t, s, runlog.Filter{Stack: stack("A")}, "a2", "a1")
	wantRuns(t, s, runlog.Filter{Stack: stack("A"), Limit: 1}, "a2")
	wantRuns(t, s, runlog.Filter{Stack: stack("A"), Root: "d1"}, "a1")
	wantRuns(t, s, runlog.Filter{Stack: west}, "w2")
	wantRuns(t, s, runlog.Filter{Stack: addrs.StackRef{Region: "us-west-2"}}, "w2")
	wantRuns(t, s, runlog.Filter{Stack: addrs.StackRef{Account: "222222222222"}}, "f2")
	wantRuns(t, s, runlog.Filter{Stack: stack("None")})
	wantRuns(t, s, runlog.Filter{Root: "none"})
}

func listBrief(t *testing.T, s runlog.Store) {
	for i, id := range []string{"d1", "a1", "d2", "a2", "b2", "d3", "a3"} {
		h := header(id)
		h.CreatedAt = at(i)
		h.Root = "d" + id[1:]
		h.Kind = runlog.KindStack
		h.Stack = stack(id[:1])
		if h.Root == id {
			h.Kind = runlog.KindDeployment
			h.Stack = addrs.StackRef{}
		}
		create(t, s, h)
	}
	wantRuns(t, s, runlog.Filter{BriefChildren: true, Limit: 2}, "a3", "d3", "b2", "a2", "d2")
	wantRuns(t, s, runlog.Filter{BriefChildren: true}, "a3", "d3", "b2", "a2", "d2", "a1", "d1")

	runs, err := s.ListRuns(ctx(), runlog.Filter{BriefChildren: true, Limit: 1})
	if err != nil {
		t.Fatal(err)
	}
	child := runs[0]
	equal(t, "root of the child", child.Root, "d3")
	equal(t, "kind of the child", child.Kind, runlog.KindStack)
	equal(t, "stack of the child", child.Stack, stack("a"))
	equal(t, "creation of the child", child.CreatedAt.UTC(), at(6).UTC())
	equal(t, "status of the root", runs[1].Status, header("d3").Status)
}
