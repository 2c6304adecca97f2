package stackstate_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const own, dev, prod, region = "100000000000", "111111111111", "222222222222", "us-east-1"

type fixture struct {
	*testing.T
	store *state.Store
	log   *memory.RunLog
	stackstate.Bucket
}

func newFixture(t *testing.T) fixture {
	f := fixture{T: t, store: &state.Store{Objects: &memory.Objects{}, Account: own}, log: &memory.RunLog{}}
	f.Bucket = stackstate.New(f.store, f.log)
	return f
}

func (f fixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func web(account string) addrs.StackRef {
	return addrs.StackRef{Account: account, Region: region, Name: "web"}
}

// save stores a stack that has one resource for each given pair of type and physical ID. If gen is nil, no sidecar is stored.
func (f fixture) save(store *state.Store, name string, gen *state.Generation, resources ...[2]string) {
	f.Helper()
	rec := &state.Record{StackName: name, Region: region, Resources: map[string]*state.Resource{}, Outputs: map[string]any{}}
	for i, r := range resources {
		rec.Resources[fmt.Sprint("R", i)] = &state.Resource{ResourceType: r[0], PhysicalID: r[1], Properties: map[string]any{}}
	}
	var err error
	if gen == nil {
		_, err = store.Save(f.Context(), rec, "")
	} else {
		_, err = store.SaveWithSidecar(f.Context(), state.Save{Record: rec, Next: *gen})
	}
	f.check(err)
}

// lock creates a run for a stack. The run acquires the stack's lock under the shared (unprefixed) keys.
func (f fixture) lock(stack addrs.StackRef, runID string) runlog.Header {
	f.Helper()
	h, err := f.log.CreateRun(f.Context(), runlog.Header{RunID: runID, Stack: stack, Owner: state.Owner("me", runID), Status: runlog.StatusNew})
	f.check(err)
	_, err = f.store.Acquire(f.Context(), stack.Name, region, h.Owner, "deploy")
	f.check(err)
	return h
}

func (f fixture) contents() map[string]string {
	infos, err := f.store.Objects.List(f.Context(), "", objectstore.Bounds{})
	f.check(err)
	all := map[string]string{}
	for _, info := range infos {
		object, err := f.store.Objects.Get(f.Context(), info.Key)
		f.check(err)
		all[info.Key] = string(object.Body)
	}
	return all
}

func topic(account string) [2]string {
	return [2]string{"AWS::SNS::Topic", "arn:aws:sns:us-east-1:" + account + ":t"}
}

func TestTheAccountOfStateUnderTheSharedKeysIsInferred(t *testing.T) {
	bucket := [2]string{"AWS::S3::Bucket", "arn:aws:s3:::b"}
	for name, c := range map[string]struct {
		prepare func(fixture)
		// shared lists the other accounts for which Locate must return the shared (unprefixed) keys. The bucket's own account always gets those
		// keys.
		shared []string
	}{
		"nothing":      {func(fixture) {}, nil},
		"sidecar":      {func(f fixture) { f.save(f.store, "web", &state.Generation{Account: dev}, topic(prod)) }, []string{dev}},
		"own sidecar":  {func(f fixture) { f.save(f.store, "web", &state.Generation{Account: own}) }, nil},
		"ARN":          {func(f fixture) { f.save(f.store, "web", nil, bucket, topic(prod)) }, []string{prod}},
		"own ARN wins": {func(f fixture) { f.save(f.store, "web", nil, topic(prod), topic(own)) }, nil},
		"first deploy": {func(f fixture) { f.lock(web(dev), "first") }, []string{dev}},
		"saving run": {func(f fixture) {
			_, err := f.log.CreateRun(f.Context(), runlog.Header{RunID: "saver", Stack: web(dev)})
			f.check(err)
			f.save(f.store, "web", &state.Generation{RunID: "saver"}, bucket)
		}, []string{dev}},
		"only a resource to clean up": {func(f fixture) {
			_, err := f.log.CreateRun(f.Context(), runlog.Header{RunID: "saver", Stack: web(dev)})
			f.check(err)
			old := state.OldHalf{LogicalID: "R", RunID: "saver", Resource: &state.Resource{ResourceType: bucket[0], PhysicalID: bucket[1], Properties: map[string]any{}}}
			_, err = f.store.SaveSidecar(f.Context(), &state.Sidecar{StackName: "web", Region: region, Cleanup: []state.OldHalf{old}}, "")
			f.check(err)
		}, []string{dev}},
		"only a nested stack": {func(f fixture) { f.save(f.store, "web~Kept", &state.Generation{Account: dev}) }, []string{dev}},
		"already moved": {func(f fixture) {
			f.save(f.store, "web", &state.Generation{Account: dev})
			f.save(f.store.OfAccount(dev), "web", &state.Generation{Account: dev})
		}, nil},
		// In these cases the account is unknown, so the run asks the user to name it.
		"no ARN":       {func(f fixture) { f.save(f.store, "web", nil, bucket) }, []string{dev, prod}},
		"several ARNs": {func(f fixture) { f.save(f.store, "web", nil, topic(dev), topic(prod)) }, []string{dev, prod}},
		"foreign ARN of a subscription": {func(f fixture) {
			f.save(f.store, "web", nil, [2]string{"AWS::SNS::Subscription", topic(dev)[1] + ":1"}, [2]string{"Custom::X", topic(dev)[1]})
		}, []string{dev, prod}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			c.prepare(f)
			for _, account := range []string{own, dev, prod} {
				for _, name := range []string{"web", "web~Inner"} {
					at, err := f.Locate(t.Context(), addrs.StackRef{Account: account, Region: region, Name: name}, "")
					if want := account != own && !slices.Contains(c.shared, account); err != nil || at.AccountPrefix != want {
						t.Errorf("%s of %s is at %+v, want AccountPrefix %t: %v", name, account, at, want, err)
					}
				}
			}
		})
	}
}

func TestStateWithoutAnAccountMayNeedAnExplicitAccount(t *testing.T) {
	f := newFixture(t)
	f.save(f.store, "web", nil)
	rec, _, err := f.store.Load(t.Context(), "web", region)
	f.check(err)
	for _, c := range []struct{ account, assumed, occupant, refusal string }{
		{account: own}, {account: own, assumed: dev, occupant: dev}, {account: dev, assumed: dev}, {account: dev, refusal: "--state-account"},
	} {
		occupant, err := f.Of(addrs.StateAddress{StackRef: web(c.account)}).Occupant(t.Context(), rec, nil, c.assumed)
		refused, _ := errors.AsType[diag.Diagnostics](err)
		if occupant != c.occupant || (err != nil) != (c.refusal != "") || err != nil && !strings.Contains(refused[0].Next, c.refusal) {
			t.Errorf("%+v: the occupant is %q: %v", c, occupant, err)
		}
	}
	if at, err := f.Locate(t.Context(), web(dev), own); err != nil || !at.AccountPrefix {
		t.Errorf("after the state was assigned to the own account, dev's stack is at %+v: %v", at, err)
	}
}

func TestAnIdentityCanNotNameTheKeysOfAnother(t *testing.T) {
	for _, ref := range []addrs.StackRef{
		{Account: own, Name: "_accounts", Region: dev + "/web/" + region},
		{Account: own, Name: "_accounts/" + dev + "/web", Region: region},
		{Account: dev + "/web", Name: "x", Region: region},
	} {
		if _, err := newFixture(t).Locate(t.Context(), ref, ""); err == nil {
			t.Errorf("%v has an address", ref)
		}
	}
	// Earlier releases and cdkd have stored stacks whose names contain a slash, and commands must still find those stacks.
	if _, err := newFixture(t).Locate(t.Context(), addrs.StackRef{Account: own, Name: "<b>web</b>", Region: region}, ""); err != nil {
		t.Errorf("a name with a slash has no address: %v", err)
	}
}

func TestARunRefusesAnAddressThatIsOutOfDate(t *testing.T) {
	f := newFixture(t)
	shared, prefixed := f.Of(addrs.StateAddress{StackRef: web(dev)}), f.Of(addrs.StateAddress{StackRef: web(dev), AccountPrefix: true})
	if shared.Confirm(t.Context(), false) == nil || prefixed.Confirm(t.Context(), false) != nil {
		t.Error("a new stack must be created below its account's prefix")
	}
	f.save(f.store, "web", &state.Generation{Account: dev})
	if shared.Confirm(t.Context(), true) != nil || prefixed.Confirm(t.Context(), false) == nil {
		t.Error("a stack that an earlier release has deployed meanwhile must not be created again")
	}
	f.save(f.store.OfAccount(dev), "web", &state.Generation{Account: dev})
	if shared.Confirm(t.Context(), true) == nil || prefixed.Confirm(t.Context(), true) != nil {
		t.Error("the state below the account's prefix must win")
	}
	if f.Of(shared.Named("web~Inner")).Confirm(t.Context(), false) == nil {
		t.Error("a nested stack must not be created at the address that its parent has left")
	}
}

func TestListsNameEveryAccount(t *testing.T) {
	f := newFixture(t)
	f.save(f.store, "web", &state.Generation{Account: dev})
	f.save(f.store, "api", nil)
	f.save(f.store.OfAccount(prod), "web", &state.Generation{Account: prod})
	all, err := f.List(t.Context())
	want := []addrs.StateAddress{
		{StackRef: addrs.StackRef{Account: own, Region: region, Name: "api"}}, {StackRef: web(dev)}, {StackRef: web(prod), AccountPrefix: true},
	}
	if err != nil || !slices.Equal(all, want) {
		t.Errorf("the stacks are %v, want %v: %v", all, want, err)
	}
	// Slipway 0.2.0 and cdkd, another deploy tool that uses this bucket, list only the stacks whose keys have no account prefix.
	if refs, err := f.store.List(t.Context()); err != nil || len(refs) != 2 {
		t.Errorf("the shared keys have %v: %v", refs, err)
	}
	if files, err := f.Find(t.Context(), web(own)); err != nil {
		t.Fatal(err)
	} else if _, _, err := files.Load(t.Context()); !state.IsNotFound(err) {
		t.Errorf("the own account was given the state of dev: %v", err)
	}
}

// occupied stores a stack of the dev account under the shared (unprefixed) keys. It then creates a run that needs the same keys for a
// stack in the bucket's own account.
func occupied(t *testing.T) (fixture, runlog.Header) {
	f := newFixture(t)
	for _, name := range []string{"web", "web~Inner", "webshop"} {
		f.save(f.store, name, &state.Generation{Account: dev}, topic(dev))
	}
	failed := state.Segment{RunID: "failed", Operations: []state.CompletedOperation{}}
	_, err := f.store.ReplaceJournal(t.Context(), &state.Journal{StackName: "web", Region: region, Segments: []state.Segment{failed}}, "")
	f.check(err)
	f.check(f.store.KeepRetained(t.Context(), "web", region, nil))
	return f, f.lock(web(own), "mover")
}

// moved returns the expected contents of the bucket after the move.
func moved(before map[string]string) map[string]string {
	after := map[string]string{}
	for key, body := range before {
		if !strings.Contains(key, "webshop") && !strings.HasSuffix(key, "lock.json") {
			key = strings.NewReplacer("cdkd/", "cdkd/_accounts/"+dev+"/", "slipway/", "slipway/prefixes/cdkd/_accounts/"+dev+"/").Replace(key)
		}
		after[key] = body
	}
	return after
}

var errCrash = errors.New("the process died")

// crashingAfter returns a bucket that simulates a process crash after the given number of calls.
func (f fixture) crashingAfter(calls int) stackstate.Bucket {
	return f.Through(func(objects objectstore.Store) objectstore.Store {
		return intercept.Objects(func(_ intercept.Call, do func(objectstore.Store) error) error {
			if calls--; calls < 0 {
				return errCrash
			}
			return do(objects)
		})
	})
}

func TestAMoveSurvivesACrashAtEveryCall(t *testing.T) {
	for crashAt, done := 0, false; !done; crashAt++ {
		f, h := occupied(t)
		before := f.contents()
		h, err := stackstate.Mover{Bucket: f.crashingAfter(crashAt), Log: f.log}.MakeRoom(t.Context(), h, web(own), dev)
		if done = err == nil; !done && !errors.Is(err, errCrash) {
			t.Fatalf("crash at call %d: %v", crashAt, err)
		}
		// Wherever the move was interrupted, a reader must find both the stack and its nested stack.
		for _, name := range []string{"web", "web~Inner"} {
			files, err := f.Find(t.Context(), addrs.StackRef{Account: dev, Region: region, Name: name})
			f.check(err)
			if _, _, err := files.Load(t.Context()); err != nil {
				t.Errorf("crash at call %d: %v", crashAt, err)
			}
		}
		f.check(stackstate.Mover{Bucket: f.Bucket, Log: f.log}.Finish(t.Context(), h))
		want := moved(before)
		if crashAt == 0 {
			want = before // Nothing is moved, because the process crashed before it locked the stack's new keys.
		}
		if got := f.contents(); !maps.Equal(got, want) {
			t.Fatalf("crash at call %d: the bucket has %v", crashAt, slices.Sorted(maps.Keys(got)))
		}
	}
}

// A nested stack with retained resources keeps its state after its parent is destroyed.
func TestANestedStackWithoutItsParentIsMovedToo(t *testing.T) {
	for name, saved := range map[string]state.Generation{
		"its sidecar names the account": {Account: dev},
		"its sidecar names only a run":  {RunID: "earlier"},
	} {
		t.Run(name, func(t *testing.T) { moveNestedStackAlone(t, saved) })
	}
}

// moveNestedStackAlone stores a nested stack of the account dev without its parent, and moves it with a crash at each call in turn.
func moveNestedStackAlone(t *testing.T, saved state.Generation) {
	for crashAt, done := 1, false; !done; crashAt++ {
		f := newFixture(t)
		_, err := f.log.CreateRun(t.Context(), runlog.Header{RunID: "earlier", Stack: web(dev), Status: runlog.StatusClosed, Result: runlog.ResultFailed})
		f.check(err)
		f.save(f.store, "web~Kept", &saved)
		f.check(f.store.KeepRetained(t.Context(), "web~Kept", region, nil))
		f.check(f.Of(addrs.StateAddress{StackRef: web(dev)}).Confirm(t.Context(), false))
		h := f.lock(web(own), "mover")
		if occupant, err := f.Of(h.State()).Occupant(t.Context(), nil, nil, ""); occupant != dev || err != nil {
			t.Fatalf("got the occupant %q and error %v, want %s", occupant, err, dev)
		}
		before := f.contents()
		h, err = stackstate.Mover{Bucket: f.crashingAfter(crashAt), Log: f.log}.MakeRoom(t.Context(), h, web(own), dev)
		done = err == nil
		f.check(stackstate.Mover{Bucket: f.Bucket, Log: f.log}.Finish(t.Context(), h))
		if got := f.contents(); !maps.Equal(got, moved(before)) {
			t.Fatalf("crash at call %d: the bucket has %v", crashAt, slices.Sorted(maps.Keys(got)))
		}
	}
}

func TestALateRepeatOfAMoveLeavesTheNewStackAlone(t *testing.T) {
	f, h := occupied(t)
	mover := stackstate.Mover{Bucket: f.Bucket, Log: f.log}
	h, err := mover.MakeRoom(t.Context(), h, web(own), dev)
	f.check(err)
	f.save(f.store, "web", &state.Generation{Account: own})
	before := f.contents()
	_, err = mover.MakeRoom(t.Context(), h, web(own), dev)
	if err != nil || !maps.Equal(f.contents(), before) {
		t.Errorf("the repeat changed the bucket: %v", err)
	}
}

func TestAMoveIsRefusedAndChangesNothing(t *testing.T) {
	lock := func(f fixture, store *state.Store, name string) {
		_, err := store.Acquire(f.Context(), name, region, "someone@else:1", "deploy")
		f.check(err)
	}
	for says, prepare := range map[string]func(fixture){
		"different state":      func(f fixture) { f.save(f.store.OfAccount(dev), "web", &state.Generation{Account: dev}) },
		"held by someone@else": func(f fixture) { lock(f, f.store.OfAccount(dev), "web") },
		"has lost the lock": func(f fixture) {
			_, err := f.log.CreateRun(f.Context(), runlog.Header{RunID: "forced", Stack: web(dev), Status: runlog.StatusOpen})
			f.check(err)
		},
		"web~Inner is locked": func(f fixture) { lock(f, f.store, "web~Inner") },
	} {
		f, h := occupied(t)
		prepare(f)
		before := f.contents()
		_, err := stackstate.Mover{Bucket: f.Bucket, Log: f.log}.MakeRoom(t.Context(), h, web(own), dev)
		if _, refused := errors.AsType[diag.Diagnostics](err); !refused || !strings.Contains(err.Error(), says) || !maps.Equal(f.contents(), before) {
			t.Errorf("want a refusal with %q and no change, have %v", says, err)
		}
	}
}

// The process that moves a stack stalls before one of its store calls. Meanwhile, another process finishes the move, and the moved stack
// changes.
func TestADelayedMoverDoesNotChangeTheMovedStack(t *testing.T) {
	for name, change := range map[string]func(f fixture, key string){
		"updated": func(f fixture, key string) {
			_, err := f.store.Objects.Put(f.Context(), key, []byte("{}"), objectstore.Condition{})
			f.check(err)
		},
		"destroyed": func(f fixture, key string) {
			f.check(f.store.Objects.Delete(f.Context(), key, objectstore.Condition{}))
		},
	} {
		// Start with the second store call. The first call acquires the lock at the new address, so a stall before it would come before the
		// move has begun.
		for holdAt, held := 2, true; held; holdAt++ {
			synctest.Test(t, func(t *testing.T) {
				f, h := occupied(t)
				calls := 0
				var want map[string]string
				slow := f.Through(func(objects objectstore.Store) objectstore.Store {
					return intercept.Objects(func(_ intercept.Call, do func(objectstore.Store) error) error {
						if calls++; calls == holdAt {
							h.Moving = []addrs.StackRef{web(dev)}
							f.check(stackstate.Mover{Bucket: f.Bucket, Log: f.log}.Finish(t.Context(), h))
							for key := range f.contents() {
								if strings.Contains(key, layout.AccountsFolder) {
									change(f, key)
								}
							}
							want = f.contents()
							time.Sleep(time.Hour)
						}
						return do(objects)
					})
				})
				_, err := stackstate.Mover{Bucket: slow, Log: f.log}.MakeRoom(t.Context(), h, web(own), dev)
				if held = want != nil; held && !maps.Equal(f.contents(), want) {
					t.Errorf("%s: the mover that was held at call %d changed the bucket and returned %v", name, holdAt, err)
				}
			})
		}
	}
}

func TestAMoveRemovesASidecarThatNamesOnlyItsRun(t *testing.T) {
	f := newFixture(t)
	_, err := f.log.CreateRun(t.Context(), runlog.Header{RunID: "saver", Stack: web(dev), Status: runlog.StatusClosed})
	f.check(err)
	f.save(f.store, "web", &state.Generation{RunID: "saver"})
	f.save(f.store.OfAccount(dev), "web", &state.Generation{RunID: "saver"})
	// An earlier attempt has deleted the state, but has left the sidecar behind.
	f.check(f.store.Objects.Delete(t.Context(), f.store.StateKey("web", region), objectstore.Condition{}))
	_, err = stackstate.Mover{Bucket: f.Bucket, Log: f.log}.MakeRoom(t.Context(), f.lock(web(own), "mover"), web(own), dev)
	f.check(err)
	if _, _, err := f.store.LoadSidecar(t.Context(), "web", region); !state.IsNotFound(err) {
		t.Errorf("the sidecar is still under the shared keys: %v", err)
	}
}
