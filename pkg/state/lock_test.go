package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/race"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

const (
	mine      = "me@host:slipway:run-1"
	theirs    = "you@host:slipway:run-2"
	cdkdOwner = "golden@vm:29677"
)

func acquire(t *testing.T, s *Store, owner string) *Lock {
	t.Helper()
	l, err := s.Acquire(t.Context(), "App", "eu-west-1", owner, "deploy")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func readLock(t *testing.T, s *Store) StandingLock {
	t.Helper()
	l, err := s.ReadLock(t.Context(), "App", "eu-west-1")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// foreign writes a lock file as cdkd would. cdkd is another deploy tool that uses the same locks.
func foreign(t *testing.T, s *Store, since time.Time) {
	t.Helper()
	data, err := json.Marshal(LockInfo{Owner: cdkdOwner, Timestamp: since.UnixMilli(), ExpiresAt: since.Add(LockTTL).UnixMilli(), Operation: "deploy"})
	if err != nil {
		t.Fatal(err)
	}
	put(t, s, s.LockKey("App", "eu-west-1"), string(data))
}

func TestALockIsWrittenAsCdkdWritesIt(t *testing.T) {
	s, f, _ := newStore(t)
	if _, err := s.Acquire(t.Context(), "App", "EU-West-1", mine, "deploy"); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff([]string{"cdkd/App/eu-west-1/lock.json"}, f.keys); d != "" {
		t.Fatalf("keys (-want +got):\n%s", d)
	}
	const want = `{
  "owner": "me@host:slipway:run-1",
  "timestamp": 1795986000000,
  "expiresAt": 1795987800000,
  "operation": "deploy"
}`
	if d := cmp.Diff(want, body(t, s, s.LockKey("App", "eu-west-1"))); d != "" {
		t.Fatalf("(-want +got):\n%s", d)
	}
}

func TestALockExcludesEverybodyElse(t *testing.T) {
	s, _, clk := newStore(t)
	l := acquire(t, s, mine)
	clk.Advance(time.Minute)
	_, err := s.Acquire(t.Context(), "App", "eu-west-1", theirs, "destroy")
	locked := AsLocked(err)
	if locked == nil || locked.Holder.Owner != mine || locked.Stack != "App" || locked.Region != "eu-west-1" || locked.Expired() {
		t.Fatalf("error is %#v", err)
	}
	for _, want := range []string{
		"stack App in eu-west-1", "me@host", "run run-1", "for deploy", "2026-11-29 21:00:00 UTC", "2026-11-29 21:30:00 UTC",
		"29m0s left", "cancel it in the mode",
	} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("the message lacks %q: %v", want, err)
		}
	}
	if strings.Contains(err.Error(), "force-unlock") {
		t.Errorf("the message advises removing the lock of a Slipway run: %v", err)
	}
	// The lock does not affect another stack, or the same stack in another region.
	for _, at := range [][2]string{{"App", "us-east-1"}, {"App2", "eu-west-1"}} {
		if _, err := s.Acquire(t.Context(), at[0], at[1], theirs, "deploy"); err != nil {
			t.Fatal(err)
		}
	}
	if err := l.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	acquire(t, s, theirs)
}

func TestOneOfManyGetsTheLock(t *testing.T) {
	s, _, _ := newStore(t)
	taken := errors.New("the lock is taken")
	race.Winner(t, race.All(30, func(i int) error {
		_, err := s.Acquire(t.Context(), "App", "eu-west-1", Owner("me@host", fmt.Sprint("run-", i)), "deploy")
		if AsLocked(err) != nil {
			return taken
		}
		return err
	}), taken)
}

func TestAnExpiredForeignLockIsNotTaken(t *testing.T) {
	s, _, clk := newStore(t)
	foreign(t, s, clk.Now())
	clk.Advance(LockTTL + 5*time.Minute)
	_, err := s.Acquire(t.Context(), "App", "eu-west-1", mine, "deploy")
	locked := AsLocked(err)
	if locked == nil || !locked.Expired() {
		t.Fatalf("error is %v", err)
	}
	for _, want := range []string{cdkdOwner, "expired 5m0s ago", "slipway force-unlock App"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("the message lacks %q: %v", want, err)
		}
	}
	removed, err := s.ForceUnlock(t.Context(), "App", "eu-west-1")
	if err != nil || removed == nil || removed.Owner != cdkdOwner {
		t.Fatalf("ForceUnlock = %+v, %v", removed, err)
	}
	acquire(t, s, mine)
}

func TestAnUnreadableLockExcludesAndCanBeRemoved(t *testing.T) {
	for _, data := range []string{"", "null", "[]", `"x"`, "{", `{"owner":5}`, "nonsense"} {
		s, _, _ := newStore(t)
		put(t, s, s.LockKey("App", "eu-west-1"), data)
		_, err := s.Acquire(t.Context(), "App", "eu-west-1", mine, "deploy")
		locked := AsLocked(err)
		if locked == nil || !locked.Standing.Unreadable || !strings.Contains(err.Error(), "unreadable") || !strings.Contains(err.Error(), "force-unlock") {
			t.Fatalf("%q: got %v, want a LockedError about an unreadable lock that suggests force-unlock", data, err)
		}
		if _, err := s.Attach(t.Context(), "App", "eu-west-1", ""); !errors.Is(err, ErrLockLost) {
			t.Fatalf("%q: Attach = %v", data, err)
		}
		if removed, err := s.ForceUnlock(t.Context(), "App", "eu-west-1"); err != nil || removed == nil || !removed.Unreadable {
			t.Fatalf("%q: ForceUnlock = %+v, %v", data, removed, err)
		}
		acquire(t, s, mine)
	}
}

func TestForceUnlockReportsAMissingLock(t *testing.T) {
	s, _, _ := newStore(t)
	if removed, err := s.ForceUnlock(t.Context(), "App", "eu-west-1"); removed != nil || err != nil {
		t.Fatalf("ForceUnlock = %+v, %v", removed, err)
	}
}

func TestForceUnlockRemovesTheLockOfVersion1State(t *testing.T) {
	s, _, _ := newStore(t)
	put(t, s, "cdkd/App/lock.json", "{}")
	if _, err := s.ForceUnlock(t.Context(), "App", "eu-west-1"); err != nil || body(t, s, "cdkd/App/lock.json") == "" {
		t.Fatalf("without a version 1 record: %v", err)
	}
	put(t, s, "cdkd/App/state.json", stateWith())
	if _, err := s.ForceUnlock(t.Context(), "App", "us-east-1"); err != nil || body(t, s, "cdkd/App/lock.json") == "" {
		t.Fatalf("of another region: %v", err)
	}
	if _, err := s.ForceUnlock(t.Context(), "App", "eu-west-1"); err != nil || body(t, s, "cdkd/App/lock.json") != "" {
		t.Fatalf("it still stands: %v", err)
	}
}

func TestControlCharactersOfAnOwnerAreNotShown(t *testing.T) {
	s, _, _ := newStore(t)
	put(t, s, s.LockKey("App", "eu-west-1"), `{"owner":"evil\u001b[2J\u202e\r\n\u0007x","timestamp":0,"expiresAt":1,"operation":"\u001b]0;t\u0007"}`)
	_, err := s.Acquire(t.Context(), "App", "eu-west-1", mine, "deploy")
	if err == nil || strings.ContainsAny(err.Error(), "\x1b\r\n\a\u202e") || !strings.Contains(err.Error(), "evil[2Jx for ]0;t") {
		t.Fatalf("error is %q", err)
	}
}

func TestRenewExtendsTheLock(t *testing.T) {
	s, _, clk := newStore(t)
	l := acquire(t, s, mine)
	before := l.etag
	clk.Advance(10 * time.Minute)
	if err := l.Renew(t.Context()); err != nil {
		t.Fatal(err)
	}
	got := readLock(t, s)
	want := LockInfo{Owner: mine, Timestamp: start.UnixMilli(), ExpiresAt: start.Add(10*time.Minute + LockTTL).UnixMilli(), Operation: "deploy"}
	if d := cmp.Diff(want, got.LockInfo); d != "" {
		t.Fatalf("(-want +got):\n%s", d)
	}
	if l.Info() != want || l.etag != got.ETag || l.etag == before {
		t.Fatalf("the lock knows %+v %s", l.Info(), l.etag)
	}
	clk.Advance(10 * time.Minute)
	if err := l.Renew(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func TestALostLockIsNeitherRenewedNorReleased(t *testing.T) {
	for name, happens := range map[string]func(*testing.T, *Store){
		"taken by cdkd": func(t *testing.T, s *Store) { foreign(t, s, start) },
		"unreadable":    func(t *testing.T, s *Store) { put(t, s, s.LockKey("App", "eu-west-1"), "?") },
		"taken by another caller": func(t *testing.T, s *Store) {
			if _, err := s.ForceUnlock(t.Context(), "App", "eu-west-1"); err != nil {
				t.Fatal(err)
			}
			acquire(t, s, theirs)
		},
		"taken by the next run of the same caller": func(t *testing.T, s *Store) {
			if _, err := s.ForceUnlock(t.Context(), "App", "eu-west-1"); err != nil {
				t.Fatal(err)
			}
			acquire(t, s, "me@host:slipway:run-1b")
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, _, _ := newStore(t)
			l := acquire(t, s, mine)
			l2, err := s.Attach(t.Context(), "App", "eu-west-1", mine)
			if err != nil {
				t.Fatal(err)
			}
			happens(t, s)
			before := body(t, s, s.LockKey("App", "eu-west-1"))
			if err := l.Renew(t.Context()); !errors.Is(err, ErrLockLost) || !strings.Contains(err.Error(), "App") {
				t.Errorf("Renew = %v", err)
			}
			if err := l2.Release(t.Context()); !errors.Is(err, ErrLockLost) {
				t.Errorf("Release = %v", err)
			}
			if err := l.Renew(t.Context()); !errors.Is(err, ErrLockLost) {
				t.Errorf("second Renew = %v", err)
			}
			if _, err := s.Attach(t.Context(), "App", "eu-west-1", mine); !errors.Is(err, ErrLockLost) || AsLocked(err) == nil {
				t.Errorf("Attach = %v", err)
			}
			if after := body(t, s, s.LockKey("App", "eu-west-1")); after != before {
				t.Errorf("the other's lock was %s and is %s", before, after)
			}
		})
	}
}

func TestALockOfTheSameOwnerFromAnotherTimeIsAnotherLock(t *testing.T) {
	s, _, _ := newStore(t)
	l := acquire(t, s, mine)
	l2, err := s.Attach(t.Context(), "App", "eu-west-1", mine)
	if err != nil {
		t.Fatal(err)
	}
	put(t, s, s.LockKey("App", "eu-west-1"), fmt.Sprintf(`{"owner":%q,"timestamp":%d,"expiresAt":%d}`,
		mine, start.Add(time.Minute).UnixMilli(), start.Add(time.Hour).UnixMilli()))
	if err := l.Renew(t.Context()); !errors.Is(err, ErrLockLost) {
		t.Errorf("Renew = %v", err)
	}
	if err := l2.Release(t.Context()); !errors.Is(err, ErrLockLost) {
		t.Errorf("Release = %v", err)
	}
}

func TestALockThatIsGone(t *testing.T) {
	s, _, _ := newStore(t)
	l := acquire(t, s, mine)
	l2, err := s.Attach(t.Context(), "App", "eu-west-1", mine)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.ForceUnlock(t.Context(), "App", "eu-west-1"); err != nil {
		t.Fatal(err)
	}
	if err := l.Renew(t.Context()); !errors.Is(err, ErrLockLost) {
		t.Errorf("Renew = %v", err)
	}
	for range 2 {
		if err := l2.Release(t.Context()); err != nil {
			t.Errorf("Release = %v", err)
		}
	}
	if err := l2.Renew(t.Context()); !errors.Is(err, ErrLockLost) {
		t.Errorf("Renew after Release = %v", err)
	}
	if _, err := s.Attach(t.Context(), "App", "eu-west-1", mine); !errors.Is(err, ErrLockLost) {
		t.Errorf("Attach = %v", err)
	}
	if body(t, s, s.LockKey("App", "eu-west-1")) != "" {
		t.Error("a lock came back")
	}
}

func TestProcessesOfOneRunShareItsLock(t *testing.T) {
	s, _, clk := newStore(t)
	first := acquire(t, s, mine)
	clk.Advance(time.Minute)
	second, err := s.Attach(t.Context(), "App", "EU-WEST-1", mine)
	if err != nil {
		t.Fatal(err)
	}
	if err := second.Renew(t.Context()); err != nil {
		t.Fatal(err)
	}
	clk.Advance(time.Minute)
	if err := first.Renew(t.Context()); err != nil {
		t.Fatalf("the first process, after the second has renewed: %v", err)
	}
	if err := second.Release(t.Context()); err != nil {
		t.Fatalf("the second process, after the first has renewed: %v", err)
	}
	if body(t, s, s.LockKey("App", "eu-west-1")) != "" {
		t.Fatal("the lock still stands")
	}
}

func TestLockWritesSurviveLostResponses(t *testing.T) {
	s, f, clk := newStore(t)
	f.retries = true
	lose := func() { f.after = f.writes + 1 }
	lose()
	l := acquire(t, s, mine)
	clk.Advance(time.Minute)
	lose()
	if err := l.Renew(t.Context()); err != nil {
		t.Fatalf("Renew = %v", err)
	}
	if got := readLock(t, s); got.LockInfo != l.Info() || got.ETag != l.etag {
		t.Fatalf("the lock is %+v, the holder knows %+v", got, l.Info())
	}
	lose()
	if err := l.Release(t.Context()); err != nil {
		t.Fatalf("Release = %v", err)
	}
	// Acquire, Renew and Release each write twice, because the first response is lost. Renew then retries once more, which makes
	// seven writes.
	if f.writes != 7 {
		t.Fatalf("%d writes: the faults did not all happen", f.writes)
	}
}

func TestAFailedRenewalLeavesTheLock(t *testing.T) {
	s, f, _ := newStore(t)
	l := acquire(t, s, mine)
	f.down = true
	if err := l.Renew(t.Context()); !errors.Is(err, errCrash) || errors.Is(err, ErrLockLost) {
		t.Fatalf("Renew = %v", err)
	}
	if err := l.Release(t.Context()); !errors.Is(err, errCrash) || errors.Is(err, ErrLockLost) {
		t.Fatalf("Release = %v", err)
	}
	f.down = false
	if err := l.Renew(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := l.Release(t.Context()); err != nil || body(t, s, s.LockKey("App", "eu-west-1")) != "" {
		t.Fatalf("Release = %v", err)
	}
}

func TestOwners(t *testing.T) {
	for _, c := range []struct{ caller, run, owner string }{
		{"me@host", "r1", "me@host:slipway:r1"},
		{"", "r1", "unknown:slipway:r1"},
		{"a\x1b[1m\nb", "r1", "a[1mb:slipway:r1"},
		{"x:slipway:y", "r1", "x:slipway:y:slipway:r1"},
	} {
		if got := Owner(c.caller, c.run); got != c.owner {
			t.Errorf("Owner(%q, %q) = %q, want %q", c.caller, c.run, got, c.owner)
		}
		if run, ours := layout.RunOfOwner(c.owner); run != c.run || !ours {
			t.Errorf("RunOfOwner(%q) = %q, %v", c.owner, run, ours)
		}
	}
	for _, owner := range []string{"", cdkdOwner, "me@host:slipway:", "slipway:r1", "me@host:slipway"} {
		if run, ours := layout.RunOfOwner(owner); run != "" || ours {
			t.Errorf("RunOfOwner(%q) = %q, %v", owner, run, ours)
		}
	}
}

func TestLockedRegionsFindsTheLockOfAStackWithoutState(t *testing.T) {
	s, _, _ := newStore(t)
	for _, key := range []string{
		"cdkd/App/us-west-2/lock.json", "cdkd/App/eu-west-1/lock.json", "cdkd/App/lock.json", "cdkd/App2/eu-west-1/lock.json",
		"cdkd/App/eu-west-1/deployments/lock.json", "cdkd/App~Kid/eu-west-1/lock.json",
	} {
		put(t, s, key, "{}")
	}
	got, err := s.LockedRegions(t.Context(), "App")
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff([]string{"eu-west-1", "us-west-2"}, got); d != "" {
		t.Fatalf("(-want +got):\n%s", d)
	}
}

func TestALockExpiresAtTheEndOfItsTTL(t *testing.T) {
	s, _, _ := newStore(t)
	info := acquire(t, s, mine).Info()
	for age, want := range map[time.Duration]bool{0: false, LockTTL - time.Millisecond: false, LockTTL: true, 2 * LockTTL: true} {
		wantEqual(t, "Expired after "+age.String(), want, info.Expired(start.Add(age)))
	}
}

func TestWhoDescribesTheHolderOfALock(t *testing.T) {
	long := strings.Repeat("x", 40)
	for _, c := range []struct{ name, owner, operation, want string }{
		{"a run", mine, "deploy", "me@host (run run-1) for deploy"},
		{"cdkd", cdkdOwner, "destroy", "golden@vm:29677 for destroy"},
		{"no owner", "", "", "an unknown owner"},
		{"the longest owner that is shown completely", long, "", long},
		{"a long caller is shortened, but not its run ID", Owner(long+"y", "run-1"), "", long + "… (run run-1)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			wantEqual(t, "Who", c.want, StandingLock{LockInfo: LockInfo{Owner: c.owner, Operation: c.operation}}.Who())
		})
	}
}

func TestOnlyTheAdvisedCommandHasTheAddressOfALockedStack(t *testing.T) {
	const address = "111122223333/eu-west-1/Shop~Inner"
	got := (&LockedError{Stack: address, Region: "eu-west-1", Standing: StandingLock{Unreadable: true}}).Error()
	if !strings.HasPrefix(got, "stack Shop~Inner in eu-west-1 is locked") || !strings.Contains(got, "`slipway force-unlock '"+address+"'`") {
		t.Errorf("the message is %q", got)
	}
}

func TestReleaseIfHeldRemovesOnlyTheOwnersLock(t *testing.T) {
	for owner, stays := range map[string]bool{mine: false, theirs: true} {
		s, _, _ := newStore(t)
		acquire(t, s, owner)

		for range 2 {
			if err := s.ReleaseIfHeld(t.Context(), "App", "eu-west-1", mine); err != nil {
				t.Fatal(err)
			}
		}

		if _, err := s.ReadLock(t.Context(), "App", "eu-west-1"); IsNotFound(err) == stays {
			t.Errorf("reading the lock of %s returns %v", owner, err)
		}
	}
}
