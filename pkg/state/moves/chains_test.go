package moves

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// entriesOf reads entries such as "S/A>S/B S/B>S/C".
func entriesOf(text string) (entries []Entry) {
	for _, pair := range strings.Fields(text) {
		from, to, _ := strings.Cut(pair, ">")
		entries = append(entries, Entry{from, to})
	}
	return entries
}

// destinations returns where the entries lead each resource of a deployed stack.
func destinations(entries []Entry, deployed Stack, app ...Stack) string {
	stored := NewIndex(deployed.Resources, deployed.Path)
	var found []string
	for _, l := range Resolve(entries, app, nil).Links() {
		if source, ok := stored.Find(l.From); ok && l.From.Stack == deployed.Name && l.Reused == "" {
			found = append(found, source.Path+">"+l.To.Path+map[bool]string{true: "(circle)"}[l.Circular])
		}
	}
	slices.Sort(found)
	return strings.Join(slices.Compact(found), " ")
}

func TestAnEntryStandsForEverythingBelowIt(t *testing.T) {
	for name, c := range map[string]struct {
		entries  string
		deployed Stack
		app      []Stack
		want     string
	}{
		"a renamed construct": {
			"S/Cart>S/Basket", stack("", "S", "Cart/Jobs", "Cart/Gone", "Carts"), []Stack{stack("", "S", "Basket/Jobs", "Basket/New", "Baskets")},
			"S/Cart/Jobs>S/Basket/Jobs",
		},
		"a wrap skips what is already there": {
			"S>S/B", stack("", "S", "T", "B/Old"), []Stack{stack("", "S", "B/T", "B/B/Old")}, "S/T>S/B/T",
		},
		"the longest source wins": {
			"S/A>S/B S/A/T>S/C", stack("", "S", "A/T", "A/U"), []Stack{stack("", "S", "B/T", "B/U", "C")}, "S/A/T>S/C S/A/U>S/B/U",
		},
		"a rename, a wrap and a rename of the wrapper": {
			"S/T>S/U S>S/B S/B>S/C S/C/U>S/C/V", stack("", "S", "T", "Q"), []Stack{stack("", "S", "C/V", "C/Q")}, "S/Q>S/C/Q S/T>S/C/V",
		},
		"a wrap and then a new name for the stack": {
			"S>S/B S>New", stack("", "S", "T"), []Stack{stack("", "New", "B/T")}, "S/T>New/B/T",
		},
		"a dissolved construct": {"S/B>S", stack("", "S", "B/T", "Q"), []Stack{stack("", "S", "T", "Q")}, "S/B/T>S/T"},
		"each Stage":            {"S/A>D/A", stack("Prod", "S", "A/T"), []Stack{stack("Prod", "S"), stack("Prod", "D", "A/T")}, "Prod/S/A/T>Prod/D/A/T"},
		"a * for the stack":     {"*/A>*/B", stack("", "S-prod", "A/T"), []Stack{stack("", "S-prod", "B/T")}, "S-prod/A/T>S-prod/B/T"},
		"a * between stacks": {
			"App-*/A>Data-*/A", stack("", "App-prod", "A/T"), []Stack{stack("", "Data-dev", "A/T"), stack("", "Data-prod", "A/T")}, "App-prod/A/T>Data-prod/A/T",
		},
		"a * in a stack that was renamed later": {
			"*/A>*/B Old-*>New-*", stack("", "Old-prod", "A"), []Stack{stack("", "New-prod", "B")}, "Old-prod/A>New-prod/B",
		},
		"a * never crosses a Stage": {"*-S/A>*-D/A", stack("Dev", "S", "A"), []Stack{stack("Dev", "S"), stack("Prod", "D", "A")}, ""},
		"a circle marks only its own entries": {
			"S/A>S/B S/B>S/A S/X>S/Y", stack("", "S", "A", "X"), []Stack{stack("", "S", "B", "Y")}, "S/A>S/B(circle) S/X>S/Y",
		},
	} {
		if got := destinations(entriesOf(c.entries), c.deployed, c.app...); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAStateWithoutPathsIsFoundBelowAConstruct(t *testing.T) {
	deployed := stack("", "S", "Cart/Jobs/Resource")
	deployed.Resources[0].Path = ""
	if got, want := destinations(entriesOf("S/Cart>S/Basket"), deployed, stack("", "S", "Basket/Jobs/Resource")), ">S/Basket/Jobs/Resource"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnEntryAloneHasTheLinksOfAFileWithOnlyThatEntry(t *testing.T) {
	withoutPath := stack("", "Bare", "B")
	withoutPath.Resources[0].Path = ""
	app := []Stack{stack("", "S", "B", "B/T", "B/B/U", "C/T", "A/Kept"), stack("", "Other", "B/T"), stack("Prod", "S", "B/T"), withoutPath}
	text := func(links []Link) (lines []string) {
		for _, l := range links {
			lines = append(lines, fmt.Sprint(l))
		}
		slices.Sort(lines)
		return lines
	}

	whole := Resolve(entriesOf("S/A/T>S/C/T"), app, nil)
	for _, e := range entriesOf("*/A>*/B S/A>S/B *>*/B */B>* *.A>*.B Old>S S/A/T>Other/B/T */A>*/Absent") {
		if got, want := text(whole.LinksAlone(e)), text(Resolve([]Entry{e}, app, nil).Links()); !slices.Equal(got, want) {
			t.Errorf("%s has the links %q, want %q", e, got, want)
		}
	}
}

func TestManyDissolvedConstructsDoNotMultiply(t *testing.T) {
	var entries []Entry
	for i := range 30 {
		entries = append(entries, Entry{fmt.Sprint("S/C", i), "S"})
	}
	if got := len(Resolve(entries, []Stack{stack("", "S", "T")}, nil).Links()); got > 30*30 {
		t.Errorf("one resource has %d links", got)
	}
}

func TestAStarStopsServingAStackThatKeepsItsSource(t *testing.T) {
	entries := entriesOf("*/A>*/B")
	histories := map[string]*History{"Moved": {}, "Kept": {}, "Other": {}}
	for _, u := range Resolve(entries, []Stack{stack("", "Moved", "B/T"), stack("", "Kept", "A/T"), stack("", "Other", "T")}, nil).Uses() {
		histories[u.Stack.Name].Learn([]Use{u})
	}
	for name, want := range map[string][2]int{"Moved": {1, 0}, "Kept": {0, 1}, "Other": {0, 0}} {
		if h := histories[name]; [2]int{len(h.Served), len(h.Passed)} != want {
			t.Errorf("stack %s has the history %+v", name, h)
		}
	}
}

func TestTheFewestSpansGiveThePairs(t *testing.T) {
	for name, c := range map[string]struct{ deployed, declared, pairs, want string }{
		"a wrap":                  {"T Fn Fn/Role", "B/T B/Fn B/Fn/Role", "T>B/T Fn>B/Fn Fn/Role>B/Fn/Role", "[S to S/B]"},
		"one construct in a wrap": {"Fn Fn/Role Q", "B/Fn B/Fn/Role Q", "Fn>B/Fn Fn/Role>B/Fn/Role", "[S/Fn to S/B/Fn]"},
		"a rename within a wrap":  {"T Q R", "B/U B/Q B/R", "T>B/U Q>B/Q R>B/R", "[S/T to S/B/U S to S/B]"},
		"a new resource that a wider entry would claim": {"T Q R", "B/T B/Q B/R R", "T>B/T Q>B/Q", "[S/T to S/B/T S/Q to S/B/Q]"},
	} {
		inventory := Inventory{
			Deployed: stack("", "S", strings.Fields(c.deployed)...).Resources, Declared: stack("", "S", strings.Fields(c.declared)...).Resources,
			Stateful: func(Resource) bool { return true },
		}
		var pairs []Pair
		for _, e := range entriesOf(c.pairs) {
			pairs = append(pairs, Pair{stack("", "S", e.From).Resources[0], stack("", "S", e.To).Resources[0]})
		}
		var got []Entry
		for _, s := range inventory.Generalize(pairs) {
			got = append(got, s.Entry())
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

func TestTheVersionIsAddedOnce(t *testing.T) {
	body := []byte("{\r\n  // ours\r\n  \"moves\": [\r\n  ]\r\n}\r\n")
	for range 2 {
		var err error
		if body, err = WithVersion(body); err != nil {
			t.Fatal(err)
		}
	}
	body, _, err := Add(body, entriesOf("S>S/B"), func(string) bool { return true })
	if want := "{\r\n  \"version\": 2,\r\n  // ours\r\n  \"moves\": [\r\n    { \"from\": \"S\", \"to\": \"S/B\" }\r\n  ]\r\n}\r\n"; err != nil || string(body) != want {
		t.Errorf("got %q, %v; want %q", body, err, want)
	}
}

// BenchmarkLinks shows how the expansion grows with the entries of a chain, and with the resources of a construct.
func BenchmarkLinks(b *testing.B) {
	for _, size := range [][2]int{{300, 1}, {3000, 1}, {3, 1000}, {3, 10_000}} {
		var entries []Entry
		for i := range size[0] {
			entries = append(entries, Entry{fmt.Sprint("S/C", i), fmt.Sprint("S/C", i+1)})
		}
		var paths []string
		for i := range size[1] {
			paths = append(paths, fmt.Sprint("C", size[0], "/R", i))
		}
		app := []Stack{stack("", "S", paths...)}
		b.Run(fmt.Sprintf("entries=%d/resources=%d", size[0], size[1]), func(b *testing.B) {
			for b.Loop() {
				if got := len(Resolve(entries, app, nil).Links()); got != size[0]*size[1] {
					b.Fatalf("there are %d links", got)
				}
			}
		})
	}
}
