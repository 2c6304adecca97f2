package state

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/race"
)

// stack saves a state with outputs and imports.
func stack(t *testing.T, s *Store, name, region string, outputs map[string]any, imports ...Import) {
	t.Helper()
	r := &Record{StackName: name, Region: region, Outputs: outputs, Imports: imports}
	_, etag, err := s.Load(t.Context(), name, region)
	if err != nil && !IsNotFound(err) {
		t.Fatal(err)
	}
	save(t, s, r, etag)
}

func index(t *testing.T, s *Store) map[string]string {
	t.Helper()
	x, err := DecodeExports([]byte(body(t, s, s.ExportsKey("eu-west-1"))))
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for name, e := range x.Exports {
		got[name] = fmt.Sprintf("%v of %s in %s", e.Value, e.ProducerStack, e.ProducerRegion)
	}
	return got
}

func wantIndex(t *testing.T, s *Store, want map[string]string) {
	t.Helper()
	if d := cmp.Diff(want, index(t, s)); d != "" {
		t.Fatalf("index (-want +got):\n%s", d)
	}
}

func updateExports(t *testing.T, s *Store, name, region string, outputs map[string]any) {
	t.Helper()
	if err := s.UpdateExports(t.Context(), "EU-west-1", name, region, outputs); err != nil {
		t.Fatal(err)
	}
}

func TestTheIndexListsTheExportsOfStacks(t *testing.T) {
	s, f, clk := newStore(t)
	updateExports(t, s, "A", "eu-west-1", map[string]any{"X": "1", "Y": "2"})
	if f.keys[0] != "cdkd/_index/eu-west-1/exports.json" {
		t.Fatalf("key %s", f.keys[0])
	}
	updateExports(t, s, "B", "us-west-2", map[string]any{"Z": "3"})
	wantIndex(t, s, map[string]string{"X": "1 of A in eu-west-1", "Y": "2 of A in eu-west-1", "Z": "3 of B in us-west-2"})
	updateExports(t, s, "A", "eu-west-1", map[string]any{"Y": "4"})
	wantIndex(t, s, map[string]string{"Y": "4 of A in eu-west-1", "Z": "3 of B in us-west-2"})
	// The stack of the same name in another region is another stack.
	updateExports(t, s, "A", "us-west-2", nil)
	writes := f.writes
	before := body(t, s, s.ExportsKey("eu-west-1"))
	clk.Advance(time.Minute)
	updateExports(t, s, "A", "eu-west-1", map[string]any{"Y": "4"})
	if f.writes != writes || body(t, s, s.ExportsKey("eu-west-1")) != before {
		t.Fatal("an unchanged index was written")
	}
	updateExports(t, s, "A", "eu-west-1", nil)
	updateExports(t, s, "B", "us-west-2", nil)
	wantIndex(t, s, map[string]string{})
}

func TestConcurrentUpdatesOfTheIndexAreMerged(t *testing.T) {
	s, f, _ := newStore(t)
	updateExports(t, s, "A", "eu-west-1", map[string]any{"X": "1"})
	other := &Store{Objects: f.Store, Clock: s.Clock}
	f.hooks = map[int]func(){
		2: func() { updateExports(t, other, "B", "eu-west-1", map[string]any{"Y": "2"}) },
		3: func() { updateExports(t, other, "C", "eu-west-1", map[string]any{"Z": "3"}) },
	}
	updateExports(t, s, "A", "eu-west-1", map[string]any{"X": "4"})
	wantIndex(t, s, map[string]string{"X": "4 of A in eu-west-1", "Y": "2 of B in eu-west-1", "Z": "3 of C in eu-west-1"})
	if f.writes != 4 {
		t.Fatalf("%d writes", f.writes)
	}
}

func TestOfTwoFirstWritesOfTheIndexNoneIsLost(t *testing.T) {
	s, f, _ := newStore(t)
	other := &Store{Objects: f.Store, Clock: s.Clock}
	f.hooks = map[int]func(){1: func() { updateExports(t, other, "B", "eu-west-1", map[string]any{"Y": "2"}) }}
	updateExports(t, s, "A", "eu-west-1", map[string]any{"X": "1"})
	wantIndex(t, s, map[string]string{"X": "1 of A in eu-west-1", "Y": "2 of B in eu-west-1"})
}

func TestTheIndexGivesUpAfterFiveAttempts(t *testing.T) {
	s, f, _ := newStore(t)
	updateExports(t, s, "A", "eu-west-1", map[string]any{"X": "1"})
	other := &Store{Objects: f.Store, Clock: s.Clock}
	f.hooks = map[int]func(){}
	for n := 2; n < 20; n++ {
		f.hooks[n] = func() { updateExports(t, other, "B", "eu-west-1", map[string]any{"Y": fmt.Sprint(n)}) }
	}
	err := s.UpdateExports(t.Context(), "eu-west-1", "A", "eu-west-1", map[string]any{"X": "2"})
	if err == nil || f.writes != 1+indexAttempts || !strings.Contains(err.Error(), "exports index of eu-west-1") {
		t.Fatalf("%d writes, %v", f.writes, err)
	}
}

func TestManyStacksUpdateTheIndexAtOnce(t *testing.T) {
	s, _, _ := newStore(t)
	const n = 8
	if err := errors.Join(race.All(n, func(i int) error {
		name := fmt.Sprint("S", i)
		err := errors.New("not tried")
		for tries := 0; err != nil && tries < 20; tries++ {
			err = s.UpdateExports(t.Context(), "eu-west-1", name, "eu-west-1", map[string]any{name: "v"})
		}
		return err
	})...); err != nil {
		t.Error(err)
	}
	want := map[string]string{}
	for i := range n {
		name := fmt.Sprint("S", i)
		want[name] = "v of " + name + " in eu-west-1"
	}
	wantIndex(t, s, want)
}

func TestAMissingOrDamagedIndexIsRebuilt(t *testing.T) {
	for _, damaged := range []string{"", "-", "null", "[]", "{}", `{"indexVersion":1}`, `{"indexVersion":1,"exports":[]}`, `{"indexVersion":1,"exports":{"X":null}}`} {
		s, _, _ := newStore(t)
		stack(t, s, "A", "eu-west-1", map[string]any{"X": "1"})
		stack(t, s, "B", "eu-west-1", map[string]any{"Y": "2"})
		stack(t, s, "W", "us-west-2", map[string]any{"W": "3"})
		put(t, s, s.StateKey("Broken", "eu-west-1"), "{")
		if damaged != "" {
			put(t, s, s.ExportsKey("eu-west-1"), damaged)
		}
		updateExports(t, s, "B", "eu-west-1", map[string]any{"Y": "4"})
		wantIndex(t, s, map[string]string{"X": "1 of A in eu-west-1", "Y": "4 of B in eu-west-1"})
	}
}

func TestANewerIndexIsLeftAlone(t *testing.T) {
	s, f, _ := newStore(t)
	put(t, s, s.ExportsKey("eu-west-1"), `{"indexVersion":2,"exports":{}}`)
	writes := f.writes
	var v *VersionError
	if err := s.UpdateExports(t.Context(), "eu-west-1", "A", "eu-west-1", map[string]any{"X": "1"}); !errors.As(err, &v) || f.writes != writes {
		t.Fatalf("UpdateExports = %v", err)
	}
	// A lookup works without the index.
	stack(t, s, "A", "eu-west-1", map[string]any{"X": "1"})
	if e, err := s.LookupExportIn(t.Context(), Scope{}, "eu-west-1", "X", Ref{}); err != nil || e.Value != "1" {
		t.Fatalf("LookupExportIn = %+v, %v", e, err)
	}
}

func TestLookupExport(t *testing.T) {
	s, _, _ := newStore(t)
	stack(t, s, "A", "eu-west-1", map[string]any{"X": "1", "Both": "west"})
	stack(t, s, "B", "us-west-2", map[string]any{"Far": "2"})
	stack(t, s, "0", "us-west-2", map[string]any{"Both": "far"})
	want := func(name string, self Ref, value, producer, region string) {
		t.Helper()
		e, err := s.LookupExportIn(t.Context(), Scope{}, "eu-west-1", name, self)
		if err != nil || e.Value != value || e.ProducerStack != producer || e.ProducerRegion != region {
			t.Fatalf("LookupExportIn(%s) = %+v, %v", name, e, err)
		}
	}
	want("X", Ref{"C", "eu-west-1"}, "1", "A", "eu-west-1")
	want("Far", Ref{"C", "eu-west-1"}, "2", "B", "us-west-2")
	want("Both", Ref{"C", "eu-west-1"}, "west", "A", "eu-west-1")
	want("Both", Ref{"A", "EU-west-1"}, "far", "0", "us-west-2")
	if _, err := s.LookupExportIn(t.Context(), Scope{}, "eu-west-1", "X", Ref{"A", "eu-west-1"}); !IsNotFound(err) {
		t.Fatalf("a stack imports its own export: %v", err)
	}
	if _, err := s.LookupExportIn(t.Context(), Scope{}, "eu-west-1", "None", Ref{}); !IsNotFound(err) || !strings.Contains(err.Error(), "None") {
		t.Fatalf("LookupExportIn = %v", err)
	}
	if got := index(t, s)["Far"]; got != "2 of B in us-west-2" {
		t.Fatalf("what was found by searching is not in the index: %q", got)
	}
	// If a stack's state file and the exports index have different values, the lookup must return the value from the state file.
	stack(t, s, "A", "eu-west-1", map[string]any{"X": "new"})
	want("X", Ref{"C", "eu-west-1"}, "new", "A", "eu-west-1")
	stack(t, s, "B", "us-west-2", map[string]any{})
	if _, err := s.LookupExportIn(t.Context(), Scope{}, "eu-west-1", "Far", Ref{}); !IsNotFound(err) {
		t.Fatalf("an export that only the index knows: %v", err)
	}
}

func TestAnExportOfTheStacksOwnRegionGoesFirst(t *testing.T) {
	s, _, _ := newStore(t)
	for _, region := range []string{"ap-south-1", "eu-west-1", "us-west-2"} {
		if err := s.UpdateExports(t.Context(), region, "Other", region, map[string]any{"X": "1"}); err != nil {
			t.Fatal(err) // this loop creates the indexes, so that the lookups below don't rebuild them
		}
	}
	for _, region := range []string{"ap-south-1", "eu-west-1", "us-west-2"} {
		stack(t, s, "Net", region, map[string]any{"Vpc": region})
	}
	for _, region := range []string{"ap-south-1", "eu-west-1", "us-west-2"} {
		if e, err := s.LookupExportIn(t.Context(), Scope{}, region, "Vpc", Ref{"Web", region}); err != nil || e.Value != region || e.ProducerRegion != region {
			t.Errorf("in %s it is %+v, %v", region, e, err)
		}
	}
}

func TestALookupReportsUnreadableState(t *testing.T) {
	s, _, _ := newStore(t)
	stack(t, s, "A", "eu-west-1", map[string]any{"X": "1"})
	put(t, s, s.StateKey("Broken", "eu-west-1"), stateWith("outputs", `"x"`))
	if e, err := s.LookupExportIn(t.Context(), Scope{}, "eu-west-1", "X", Ref{}); err != nil || e.Value != "1" {
		t.Fatalf("LookupExportIn = %+v, %v", e, err)
	}
	if _, err := s.LookupExportIn(t.Context(), Scope{}, "eu-west-1", "Y", Ref{}); !IsDamaged(err) || IsNotFound(err) || !strings.Contains(err.Error(), "Broken") {
		t.Fatalf("LookupExportIn = %v", err)
	}
}

func TestImporters(t *testing.T) {
	s, f, _ := newStore(t)
	stack(t, s, "Net", "eu-west-1", map[string]any{"Vpc": "v", "Cidr": "c"})
	stack(t, s, "Web", "eu-west-1", nil, Import{"Net", "eu-west-1", "Vpc"}, Import{"Other", "eu-west-1", "Vpc"})
	stack(t, s, "Db", "us-west-2", nil, Import{"Net", "EU-WEST-1", "Cidr"}, Import{"Net", "us-west-2", "Vpc"})
	stack(t, s, "Alone", "eu-west-1", nil)
	got := func(names ...string) []Importer {
		t.Helper()
		list, unread, err := s.FindImportersIn(t.Context(), Scope{}, "Net", "EU-west-1", names)
		if err != nil {
			t.Fatal(err)
		}
		if len(unread) > 0 {
			t.Fatalf("the imports of %v were not read", unread)
		}
		return list
	}
	web := Importer{"Web", "eu-west-1", "Vpc"}
	db := Importer{"Db", "us-west-2", "Cidr"}
	for _, c := range []struct {
		names []string
		want  []Importer
	}{{nil, []Importer{db, web}}, {[]string{"Vpc"}, []Importer{web}}, {[]string{"Cidr", "Nope"}, []Importer{db}}, {[]string{"Nope"}, nil}} {
		if d := cmp.Diff(c.want, got(c.names...)); d != "" {
			t.Errorf("%v (-want +got):\n%s", c.names, d)
		}
	}
	// A damaged state file is reported only if the damage could hide an import.
	put(t, s, s.StateKey("Broken", "eu-west-1"), stateWith("resources", `[]`))
	got()
	for _, data := range []string{stateWith("imports", `{}`), stateWith("imports", `[null]`), "{", stateWith("version", "99")} {
		put(t, s, s.StateKey("Broken", "eu-west-1"), data)
		_, unread, err := s.FindImportersIn(t.Context(), Scope{}, "Net", "eu-west-1", nil)
		if err != nil {
			t.Fatal(err)
		}
		if len(unread) != 1 || unread[0].Stack != "Broken" {
			t.Errorf("with the state %s, the unread stacks are %v, want Broken", data, unread)
		}
	}
	f.down = true
	if _, _, err := s.FindImportersIn(t.Context(), Scope{}, "Net", "eu-west-1", nil); !errors.Is(err, errCrash) {
		t.Fatalf("FindImportersIn = %v", err)
	}
}

func TestALookupSearchesOnlyIfTheIndexHasNoValidEntry(t *testing.T) {
	errListed := errors.New("the bucket was listed")
	for _, c := range []struct {
		name   string
		scope  Scope
		self   string
		search bool
	}{
		{name: "the entry is valid", self: "App"},
		{name: "the entry names the caller", self: "Second", search: true},
		{name: "the entry is not read", scope: Scope{Read: except("Second", nil)}, self: "App", search: true},
		{name: "the entry does not match", scope: Scope{Match: except("Second", nil)}, self: "App", search: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, _, _ := newStore(t)
			exporter(t, s, "Unindexed", "Vpc")
			exporter(t, s, "Second", "Vpc")
			self := Ref{c.self, "eu-west-1"}
			want := "Second"
			if c.search {
				want = "Unindexed"
			}
			_, err := failing(s, "list", "", errListed).LookupExportIn(t.Context(), c.scope, "eu-west-1", "Vpc", self)
			wantEqual(t, "whether the bucket was listed", c.search, errors.Is(err, errListed))
			got, err := s.LookupExportIn(t.Context(), c.scope, "eu-west-1", "Vpc", self)
			if err != nil {
				t.Fatal(err)
			}
			wantEqual(t, "the export", Export{Value: want, ProducerStack: want, ProducerRegion: "eu-west-1"}, got)
		})
	}
}

func TestAnEntryOfTheIndexRegionIsNotReplacedFromAnotherRegion(t *testing.T) {
	for _, c := range []struct{ first, second, want string }{
		{"eu-west-1", "us-west-2", "1 of A in eu-west-1"},
		{"us-west-2", "eu-west-1", "2 of B in eu-west-1"},
		{"eu-west-1", "eu-west-1", "2 of B in eu-west-1"},
		{"us-west-2", "us-east-1", "2 of B in us-east-1"},
	} {
		t.Run(c.first+" and then "+c.second, func(t *testing.T) {
			s, _, _ := newStore(t)
			updateExports(t, s, "A", c.first, map[string]any{"X": "1"})
			updateExports(t, s, "B", c.second, map[string]any{"X": "2"})
			wantIndex(t, s, map[string]string{"X": c.want})
		})
	}
}

func TestAnUpdateOfTheIndexWaitsOnlyBetweenAttempts(t *testing.T) {
	for conflicts, limit := range []time.Duration{0, 20 * time.Millisecond, 60 * time.Millisecond} {
		t.Run(fmt.Sprint(conflicts, " conflicts"), func(t *testing.T) {
			s, f, clk := newStore(t)
			other := &Store{Objects: f.Store, Clock: clk}
			f.hooks = map[int]func(){}
			for n := 1; n <= conflicts; n++ {
				f.hooks[n] = func() { updateExports(t, other, "B", "eu-west-1", map[string]any{"Y": n}) }
			}
			updateExports(t, s, "A", "eu-west-1", map[string]any{"X": "1"})
			if delay := clk.Now().Sub(start); delay > limit || (delay == 0) != (limit == 0) {
				t.Errorf("the delay on the fake clock is %s, want a pause of up to %s", delay, limit)
			}
		})
	}
}

func TestWhichStacksCountAsImporters(t *testing.T) {
	const imports = `[{"sourceStack":"Network","sourceRegion":"eu-west-1","exportName":"Vpc"}]`
	for _, c := range []struct {
		name, stack, region, version string
		scope                        Scope
		found, unread                int
	}{
		{name: "another stack", stack: "App", region: "eu-west-1", version: "8", found: 1},
		{name: "not the producer's nested stack", stack: "Network~Child", region: "eu-west-1", version: "8"},
		{name: "a stack with the producer's name in another region", stack: "Network", region: "us-west-2", version: "8", found: 1},
		{name: "a stack whose name starts like the producer's", stack: "Network2", region: "eu-west-1", version: "8", found: 1},
		{name: "not a stack outside the scope", stack: "App", region: "eu-west-1", version: "8", scope: Scope{Match: except("App", nil)}},
		{name: "newer state, which may have more imports", stack: "App", region: "eu-west-1", version: "99", found: 1, unread: 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, _, _ := newStore(t)
			put(t, s, s.StateKey(c.stack, c.region), stateWith("version", c.version, "imports", imports))
			found, unread, err := s.FindImportersIn(t.Context(), c.scope, "Network", "eu-west-1", []string{"Vpc"})
			if err != nil || len(found) != c.found || len(unread) != c.unread {
				t.Fatalf("FindImportersIn = %v, %v, %v", found, unread, err)
			}
			for _, got := range found {
				wantEqual(t, "the importer", Importer{c.stack, c.region, "Vpc"}, got)
			}
		})
	}
}
