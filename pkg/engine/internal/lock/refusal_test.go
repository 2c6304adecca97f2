package lock

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestWhyARunCannotHaveTheLock(t *testing.T) {
	held := &state.LockedError{Holder: state.LockInfo{Owner: "them"}, Stack: "App"}
	for _, c := range []struct {
		name                  string
		held                  *state.LockedError
		ahead                 int
		waited                bool
		summary, detail, next string
	}{
		{"somebody has it", held, 0, false, "stack App is locked", "is locked by", "let it wait"},
		{"somebody waits for it", nil, 1, false, "it is not this run's turn on stack App", "1 run is waiting for its lock", "takes its place in the line"},
		{"both", held, 2, false, "stack App is locked", "is locked by", "takes its place in the line"},
		{"it has waited", held, 0, true, "stack App is locked, and the time to wait is over", "is locked by", "give it more time"},
	} {
		d := Locker{}.Diagnostic(t.Context(), addrs.StackRef{Account: "111122223333", Region: "eu-west-1", Name: "App"}, Result{Held: c.held, Ahead: c.ahead, TimedOut: c.waited})
		if d.Summary != c.summary || !strings.Contains(d.Detail, c.detail) || !strings.Contains(d.Next, c.next) || strings.Contains(d.Detail, "waiting for its lock") != (c.ahead > 0) {
			t.Errorf("%s: got %+v, want the summary %q, the detail %q, the next step %q and %d waiting runs", c.name, d, c.summary, c.detail, c.next, c.ahead)
		}
	}
}

func TestForceUnlockIsAdvisedOnlyWhereNothingElseReleasesTheLock(t *testing.T) {
	desk := Locker{Header: func(_ context.Context, runID string) (runlog.Header, error) {
		if runID != "known" {
			return runlog.Header{}, runlog.ErrNotFound
		}
		return runlog.Header{RunID: runID, Root: "deployment"}, nil
	}}
	now := time.UnixMilli(1_000_000)
	for _, c := range []struct {
		name, owner string
		left        time.Duration
		advice      string
	}{
		{"a run of this engine", state.Owner("me", "known"), time.Minute, "`slipway cancel deployment`"},
		{"a run of this engine that has not renewed its lock", state.Owner("me", "known"), -time.Minute, "`slipway cancel deployment`"},
		{"a run of another control plane", state.Owner("me", "unknown"), time.Minute, "cancel it in the mode or control plane that started it"},
		{"an expired run of another control plane", state.Owner("me", "unknown"), -time.Minute, "`slipway force-unlock 111122223333/eu-west-1/App`"},
		{"cdkd", "me@host:4711", time.Minute, "`slipway force-unlock 111122223333/eu-west-1/App`"},
	} {
		info := state.LockInfo{Owner: c.owner, ExpiresAt: now.Add(c.left).UnixMilli()}
		held := &state.LockedError{Holder: info, Standing: state.StandingLock{LockInfo: info}, Stack: "App", Region: "eu-west-1", Now: now}
		d := desk.Diagnostic(t.Context(), addrs.StackRef{Account: "111122223333", Region: "eu-west-1", Name: "App"}, Result{Held: held})
		text := d.Detail + " " + d.Next
		if !strings.Contains(text, c.advice) || strings.Contains(text, "force-unlock") != strings.Contains(c.advice, "force-unlock") {
			t.Errorf("%s: %s\nwant only the advice %s", c.name, text, c.advice)
		}
	}
}
