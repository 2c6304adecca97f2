package deployed

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const own, other = "111111111111", "222222222222"

// bucket is a state bucket that notes which objects are read.
type bucket struct {
	*testing.T
	Store
	objects *memory.Objects

	mu    sync.Mutex
	reads []string
}

func newBucket(t *testing.T, objects *memory.Objects, prefix string) *bucket {
	t.Helper()
	b := &bucket{T: t, objects: objects}
	noting := intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if strings.EqualFold(c.Name, "get") {
			b.mu.Lock()
			b.reads = append(b.reads, c.Of)
			b.mu.Unlock()
		}
		return do(objects)
	})
	b.Store = Store{States: stackstate.New(&state.Store{Objects: noting, Account: own, Prefix: prefix}, nil), Cache: &Cache{}}
	return b
}

func address(account, name string, prefixed bool) addrs.StateAddress {
	return addrs.StateAddress{StackRef: addrs.StackRef{Account: account, Region: "eu-west-1", Name: name}, AccountPrefix: prefixed}
}

func (b *bucket) put(key, body string) string {
	b.Helper()
	etag, err := b.objects.Put(b.Context(), key, []byte(body), objectstore.Condition{})
	if err != nil {
		b.Fatal(err)
	}
	return etag
}

// deploy stores a state, and records a successful deploy of a commit.
func (b *bucket) deploy(at addrs.StateAddress, commit string) {
	b.Helper()
	etag := b.put(b.States.Of(at).StateKey(), fmt.Sprintf(`{"version":8,"stackName":%q,"resources":{},"outputs":{"Of":%q}}`, at.Name, commit))
	err := b.Write(b.Context(), runlog.Header{
		Command: runlog.CommandDeploy, Result: runlog.ResultSucceeded, Stack: at.StackRef, AccountPrefix: at.AccountPrefix, StateETag: etag,
		Provenance: &runlog.Provenance{Commit: commit},
	})
	if err != nil {
		b.Fatal(err)
	}
}

func (b *bucket) wantList(want ...string) {
	b.Helper()
	b.reads = nil
	stacks, err := b.List(b.Context())
	if err != nil {
		b.Fatal(err)
	}

	var got []string
	for _, s := range stacks {
		commit := "-"
		if s.Has() != nil {
			commit = s.Has().Commit
		}
		got = append(got, strings.TrimSpace(fmt.Sprint(s.Account[:1], " ", s.Name, " ", commit, " ", s.Mark)))
	}
	if !slices.Equal(got, want) {
		b.Errorf("the list is %q, want %q", got, want)
	}
}

func TestTheListJoinsRecordsWithStatesAndLocks(t *testing.T) {
	b := newBucket(t, &memory.Objects{Now: time.Now}, "")
	files := func(name string) stackstate.Files { return b.States.Of(address(own, name, false)) }
	for _, name := range []string{"App", "Edited", "Gone", "Locked"} {
		b.deploy(address(own, name, false), "a")
	}
	b.deploy(address(other, "App", true), "b")
	b.deploy(address(other, "Unprefixed", false), "c")
	b.put(files("Edited").StateKey(), `{"version":8,"stackName":"Edited","resources":{}}`)
	b.put(files("Unrecorded").StateKey(), `{"version":8,"stackName":"Unrecorded","resources":{}}`)
	b.put(files("App~Nested").StateKey(), `{"version":8,"stackName":"App~Nested","resources":{}}`)
	b.put(files("Locked").LockKey(), `{"owner":"somebody"}`)
	b.put(files("New").LockKey(), `{"owner":"somebody"}`)
	if err := b.objects.Delete(t.Context(), files("Gone").StateKey(), objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}

	b.wantList("1 App a", "1 Edited a changed since", "1 Locked a locked", "1 New - locked", "1 Unrecorded -", "2 App b", "2 Unprefixed c")
}

func TestTheListReadsOnlyTheRecordsThatHaveChanged(t *testing.T) {
	b := newBucket(t, &memory.Objects{Now: time.Now}, "")
	changing := address(own, "B", false)
	b.deploy(address(own, "A", false), "a")
	b.deploy(changing, "a")
	b.wantList("1 A a", "1 B a")

	b.deploy(changing, "b")
	b.wantList("1 A a", "1 B b")

	if want := []string{b.Key(changing.StackRef)}; !slices.Equal(b.reads, want) {
		t.Errorf("the list has read %q, want %q", b.reads, want)
	}
}

func TestEachStatePrefixHasItsOwnRecords(t *testing.T) {
	objects := &memory.Objects{Now: time.Now}
	usual := newBucket(t, objects, "")
	team := newBucket(t, objects, "team/a")

	usual.deploy(address(own, "App", false), "a")
	team.deploy(address(own, "App", false), "b")

	usual.wantList("1 App a")
	team.wantList("1 App b")
}
