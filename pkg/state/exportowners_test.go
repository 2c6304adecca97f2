package state

import (
	"context"
	"errors"
	"testing"
)

// exporter saves the state of a stack in eu-west-1 that exports the names, and adds them to the index.
func exporter(t *testing.T, s *Store, name string, exports ...string) {
	t.Helper()
	r := rec(name, "1")
	r.Outputs = map[string]any{}
	r.ExportNames = exports
	for _, export := range exports {
		r.Outputs[export] = name
	}
	save(t, s, r, "")
	updateExports(t, s, name, "eu-west-1", r.Outputs)
}

// except returns a Scope check that accepts all stacks but one. For that stack, it returns false and err. err may be nil.
func except(stack string, err error) func(context.Context, Ref) (bool, error) {
	return func(_ context.Context, ref Ref) (bool, error) {
		if ref.Stack == stack {
			return false, err
		}
		return true, nil
	}
}

func TestExportOwnersInAScope(t *testing.T) {
	network := Ref{"Network", "eu-west-1"}
	self := Ref{"App", "eu-west-1"}
	both := map[string]Ref{"Vpc": network, "net:subnet": network}
	overwrite := func(key, text string) func(*testing.T, *Store) {
		return func(t *testing.T, s *Store) { put(t, s, "cdkd/"+key, text) }
	}
	shadow := func(t *testing.T, s *Store) { exporter(t, s, "Other", "Vpc") }
	for _, c := range []struct {
		name   string
		change func(*testing.T, *Store)
		scope  Scope
		// search is true if the exports index alone can't answer the query. The test then allows the code to list the bucket.
		search bool
		want   map[string]Ref
		err    error
	}{
		{name: "the index names the owners", want: both},
		{
			name:   "the names have different owners",
			change: func(t *testing.T, s *Store) { exporter(t, s, "Other", "Free") },
			want:   map[string]Ref{"Free": {"Other", "eu-west-1"}, "Vpc": network, "net:subnet": network},
		},
		{name: "a damaged index is replaced by a search", change: overwrite("_index/eu-west-1/exports.json", "{"), search: true, want: both},
		{name: "a stack that is not read hides no owner", change: shadow, scope: Scope{Read: except("Other", nil)}, search: true, want: both},
		{name: "a stack that does not match hides no owner", change: shadow, scope: Scope{Match: except("Other", nil)}, search: true, want: both},
		{name: "an owner outside the scope does not count", scope: Scope{Match: except("Network", nil)}, search: true, want: map[string]Ref{}},
		{name: "unreadable state blocks no name", change: overwrite("Network/eu-west-1/state.json", "{"), want: map[string]Ref{}},
		{
			name:   "an export that the state no longer has is free",
			change: overwrite("Network/eu-west-1/state.json", stateWith("outputs", `{"Vpc":"1","net:subnet":"2"}`, "exportNames", `["Vpc"]`)),
			want:   map[string]Ref{"Vpc": network},
		},
		{
			name:   "without a list of exports, a name that is valid for an output is free",
			change: overwrite("Network/eu-west-1/state.json", stateWith("outputs", `{"Vpc":"1","net:subnet":"2"}`)),
			want:   map[string]Ref{"net:subnet": network},
		},
		{name: "the scope fails for an entry of the index", scope: Scope{Read: except("Network", errCrash)}, err: errCrash},
		{
			name: "the scope fails during a search", change: overwrite("_index/eu-west-1/exports.json", "{"),
			scope: Scope{Match: except("Network", errCrash)}, search: true, err: errCrash,
		},
		{
			name: "a search does not match stacks that export other names", change: overwrite("_index/eu-west-1/exports.json", "{"),
			scope: Scope{Match: except("Unrelated", errCrash)}, search: true, want: both,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, _, _ := newStore(t)
			exporter(t, s, "Network", "Vpc", "net:subnet")
			exporter(t, s, "App", "Url")
			exporter(t, s, "Unrelated", "Topic")
			if c.change != nil {
				c.change(t, s)
			}
			if !c.search {
				s = failing(s, "list", "", errors.New("the bucket was listed"))
			}
			got, err := s.ExportOwnersIn(t.Context(), c.scope, []string{"Free", "Url", "Vpc", "net:subnet"}, self)
			if !errors.Is(err, c.err) {
				t.Fatalf("the error is %v, want %v", err, c.err)
			}
			wantEqual(t, "the owners", c.want, got)
		})
	}
}

func TestExportOwnersInIgnoresTheCaseOfTheRegion(t *testing.T) {
	s, _, _ := newStore(t)
	exporter(t, s, "Network", "Vpc")
	exporter(t, s, "App", "Url")
	got, err := s.ExportOwnersIn(t.Context(), Scope{}, []string{"Url", "Vpc"}, Ref{"App", "EU-West-1"})
	if err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "the owners", map[string]Ref{"Vpc": {"Network", "eu-west-1"}}, got)
}
