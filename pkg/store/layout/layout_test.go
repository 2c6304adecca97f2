package layout

import (
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// example returns an example key for an entry. Each variable is set to its own name in upper case, unless the values map overrides it.
func example(e *Entry, values map[string]string) string {
	var all []string
	for _, v := range e.pattern.variables {
		value, ok := values[v.name]
		if !ok {
			value = strings.ToUpper(v.name)
		}
		all = append(all, value)
	}
	return e.Key(all...)
}

func TestAKeyHasTheValuesThatItWasBuiltFrom(t *testing.T) {
	for _, e := range table {
		key := example(e, nil)
		for _, v := range e.pattern.variables {
			if got, want := e.Value(key, v.name), strings.ToUpper(v.name); got != want {
				t.Errorf("{%s} of %s is %q, want %q", v.name, key, got, want)
			}
		}
	}
}

func TestLookupFindsEveryFileWhateverItsStackIsCalled(t *testing.T) {
	var stacks []string
	for _, e := range table {
		stacks = append(stacks, strings.FieldsFunc(e.Pattern, func(r rune) bool { return strings.ContainsRune("/.{}_~", r) })...)
	}
	slices.Sort(stacks)
	stacks = slices.Compact(stacks)
	for _, e := range table {
		if e.IsFolder() || e.Bucket != StateBucket {
			continue
		}
		for _, prefix := range []string{"cdkd", "team/a", "cdkd/_accounts/1"} {
			if (e == LegacyState || e == LegacyLock) && strings.Contains(prefix, "/") {
				continue // A legacy key has no region. With a slash in the prefix, it can't be distinguished from a key that has one.
			}
			for _, stack := range stacks {
				key := example(e, map[string]string{"prefix": prefix, "stack": stack})
				if got := Lookup(key); got != e {
					t.Errorf("%s has the entry %q, want %q", key, got.Pattern, e.Pattern)
				}
			}
		}
	}
}

func TestLookupPrefersAFileAndThenTheInnermostFolder(t *testing.T) {
	for key, want := range map[string]*Entry{
		"":                                  stateRoot,
		"other/notes.txt":                   stateRoot,
		"slipway/runs/R/":                   RunFolder,
		"slipway/runs/R/new.json":           RunFolder,
		"slipway/runs/R/below/plan.json":    RunFolder,
		"slipway/runs/R/plan.json.bak":      RunFolder,
		"slipway/rollouts/1/new.json":       RolloutFolder,
		"slipway/rollouts/kept/1/new":       KeptFolder,
		"slipway/templates/r/state.json":    State, // This is a stack named "templates" under the prefix "slipway".
		"slipway/rollouts/r/lock.json":      StackLock,
		"slipway/audit/2026/01/02/T-R.json": Audit,
	} {
		if got := Lookup(key); got != want {
			t.Errorf("%q has the entry %q, want %q", key, got.Pattern, want.Pattern)
		}
	}
}

func TestEntriesMeetTheAssumptionsOfTheirReaders(t *testing.T) {
	for _, e := range table {
		key := example(e, nil)
		require := func(applies, holds bool, rule string) {
			if applies && !holds {
				t.Errorf("the entry %q breaks a rule: %s", e.Pattern, rule)
			}
		}
		withRun := e.Retention == WithRun || e.Retention == AfterLog
		require(!e.IsFolder(), e.Contents != "", "a file has Contents")
		require(e.Expires, e.IsFolder(), "only a folder expires")
		require(e.Immutable, !e.IsFolder(), "an unknown file is not cached")
		require(RunFolder.Matches(key), withRun, "gc deletes the whole folder of a run")
		require(withRun, e == Execution || e.Value(key, "run") != "", "gc finds the run's ID in the key")
		require(e.Retention == WhileReferenced, e.Value(key, "digest") != "", "gc finds the {digest} in the key")
		require(e.Keeps&(KeepsTemplates|KeepsAssetsOfRun) != 0, RunFolder.Matches(key), "gc looks for such files in the folders of runs")
		require(e.Keeps.Has(KeepsAssetsWhileOpen), e.Value(key, "rollout") != "", "gc finds the {rollout} in the key")
		require(slices.Contains([]Order{Document, Head, Last, Private, Sign, Lock}, e.Order), e.Group(key) != "", "this order needs a run or stack")
		require(e.Keeps.Has(KeepsRuns), mayRead(Janitor, example(e, map[string]string{"prefix": DefaultPrefix})), "the janitor reads what keeps runs")
		require(e.Bucket == StateBucket && !e.IsFolder() && expires(e), e.Retention != Permanent, "no lifecycle rule deletes a permanent file")
		folder, _ := path.Split(key)
		require(folder != example(RunFolder, nil) && Lookup(folder).Order == Private, e.Order == Private, "a Private subfolder has only Private files")
		for role, actions := range e.Access {
			require(role == Caller, e == CallerFolder, "callers have only their own folder")
			require(e.Pattern != "", actions&(List|ListVersions) == 0, "listing applies to a whole bucket")
			require(e.Pattern == "", actions&^(List|ListVersions) == 0, "no role has all objects of a bucket")
			require(e.Pattern != "", e.Prefix() != "", "a grant does not begin with a wildcard")
		}
	}
}

func expires(e *Entry) bool {
	return slices.ContainsFunc(e.Bucket.ExpiringPrefixes(), func(prefix string) bool { return strings.HasPrefix(e.Pattern, prefix) })
}

func TestOnlyRunsAndTheirLogExpire(t *testing.T) {
	if got, want := StateBucket.ExpiringPrefixes(), []string{"slipway/log/", "slipway/runs/"}; !slices.Equal(got, want) {
		t.Errorf("the lifecycle rules expire %q, want %q", got, want)
	}
}

func TestACallerIsConfinedToTheirOwnFolder(t *testing.T) {
	want := []Grant{{Actions: Read | Write | Multipart, Resources: []string{"/uploads/${aws:userid}/*"}}}
	if d := cmp.Diff(want, UploadsBucket.Grants(Caller)); d != "" {
		t.Errorf("the grants differ (-want +got):\n%s", d)
	}
}

func TestTheJanitorReadsNoOtherPrefix(t *testing.T) {
	for key, want := range map[string]bool{"cdkd/a/r/lock.json": true, "slipway/new": true, "cdkd2/a/r/lock.json": false} {
		if got := mayRead(Janitor, key); got != want {
			t.Errorf("mayRead(%q) is %t, want %t", key, got, want)
		}
	}
}

var frequentKeys = []string{
	"cdkd/OrdersService/eu-west-1/state.json",
	"slipway/stacks/OrdersService/eu-west-1/sidecar.json",
	"slipway/runs/20261129T213124236Z-9d519276/waves/00001.json",
	"slipway/log/runs/20261129T213124236Z-9d519276/run.json",
}

func TestLookupDoesNotAllocate(t *testing.T) {
	for _, key := range frequentKeys {
		if got := testing.AllocsPerRun(10, func() { Lookup(key) }); got != 0 {
			t.Errorf("looking up %s allocates %v times, want 0", key, got)
		}
	}
}

func BenchmarkLookup(b *testing.B) {
	for i := 0; b.Loop(); i++ {
		Lookup(frequentKeys[i%len(frequentKeys)])
	}
}

// mayRead reports whether the role may read a key of the state bucket.
func mayRead(r Role, key string) bool {
	return slices.ContainsFunc(table, func(e *Entry) bool {
		return e.Bucket == StateBucket && e.Access[r]&Read != 0 && e.Matches(key)
	})
}
