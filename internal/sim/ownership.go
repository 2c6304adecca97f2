package sim

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// This file determines which stack owns an object key. It uses only the key itself and the account that created the file. It does not use
// package stackstate or the account ID that the engine stores with a stack, because both are under test.

// These are the names of the files that Slipway stores for each stack, and that the simulation's checks treat specially.
const (
	stateName   = "state.json"
	sidecarName = "sidecar.json"
	lockName    = "lock.json"
	journalName = "rollback-journal.json"
)

// stackFile holds the parts of an S3 key in the state bucket: the account prefix, the stack, the region and the file name.
type stackFile struct {
	key string
	// prefix is the account ID in the key's prefix. It is empty if the key has no account ID, as in the layout of the tool cdkd. Such keys
	// are called shared keys, because stacks of different accounts can map to the same one.
	prefix string
	// stack is the name of the file's stack, which may be a nested stack. It is empty if the file belongs to no stack, as with an index.
	stack, region, name string
}

// parseKey splits an object key of the state store into its parts. It returns false for any other key, such as the key of a run or a
// template.
func parseKey(key string) (stackFile, bool) {
	f := stackFile{key: key}
	rest, ok := strings.CutPrefix(key, "slipway/stacks/")
	if !ok {
		if rest, ok = strings.CutPrefix(strings.TrimPrefix(key, "slipway/prefixes/"), layout.DefaultPrefix+"/"); !ok {
			return f, false
		}
	}
	if below, ok := strings.CutPrefix(rest, layout.AccountsFolder+"/"); ok {
		f.prefix, rest, _ = strings.Cut(below, "/")
		rest = strings.TrimPrefix(rest, "stacks/")
	}
	if parts := strings.SplitN(rest, "/", 3); len(parts) == 3 && !strings.HasPrefix(rest, "_") {
		f.stack = parts[0]
		f.region = parts[1]
		f.name = parts[2]
	}
	return f, true
}

// in returns the account, region and name of the stack that f belongs to, assuming that the stack is in the given account. For a nested
// stack, the name is that of the top-level stack.
func (f stackFile) in(account string) addrs.StackRef {
	return addrs.StackRef{Account: account, Region: f.region, Name: state.OutermostStack(f.stack)}
}

// isLocking reports whether the file is a lock, or an entry in the queue of runs that wait for a lock.
func (f stackFile) isLocking() bool { return f.name == lockName || strings.HasPrefix(f.name, "queue/") }

// isHistory reports whether the file is part of the deployment history, which remains after a stack is destroyed.
func (f stackFile) isHistory() bool {
	return strings.HasPrefix(f.name, "deployments/") || f.name == "retained.json"
}

// isLegacy reports whether release 0.2.0 deploys the stack in this simulation. If so, the stack's state may be stored without an account
// prefix.
func (w *world) isLegacy(ref addrs.StackRef) bool { return w.legacy && environmentOf(ref) == second }

// creator returns the account that created a file whose key has no account prefix, or "" if there is no such file.
func (w *world) creator(key string) string {
	w.access.mu.Lock()
	defer w.access.mu.Unlock()
	return w.access.creators[key]
}

// noteCreator records the stack's account as the creator of the stack's files that have no account prefix. The simulation itself writes
// some files before the first run. It must then call noteCreator, because watchWrite does not see those writes.
func (w *world) noteCreator(s *stack) {
	if s.env.account != account && !w.isLegacy(s.ref()) {
		return
	}
	infos, err := w.objects.List(context.Background(), strings.TrimSuffix(w.states.StateKey(s.name, s.env.region), stateName), objectstore.Bounds{})
	if err != nil {
		panic(err) // the in-memory store never fails
	}
	w.access.mu.Lock()
	defer w.access.mu.Unlock()
	for _, info := range infos {
		w.access.creators[info.Key] = s.env.account
	}
}

// tenant returns the account that occupies the unprefixed object keys for a stack name and region, or "" if none does. An account occupies
// the keys if its state or sidecar is stored there. For a nested stack, tenant checks the keys of the root stack.
func (w *world) tenant(name, region string) string {
	name = state.OutermostStack(name)
	if of := w.creator(w.states.StateKey(name, region)); of != "" {
		return of
	}
	return w.creator(w.states.SidecarKey(name, region))
}

// storeAt returns the state store for the given location in the bucket.
func (w *world) storeAt(at addrs.StateAddress) *state.Store {
	if at.AccountPrefix {
		return w.states.OfAccount(at.Account)
	}
	return w.states
}

// storeOf returns the store that currently holds a stack's state. A stack in the state bucket's own account normally uses S3 keys without
// an account prefix. If a stack of the same name in another account is using those keys, storeOf returns the store with the prefix, where
// the stack has no state.
func (w *world) storeOf(s *stack) *state.Store {
	prefixed := w.states.OfAccount(s.env.account)
	tenant := w.tenant(s.name, s.env.region)
	if s.env.account == account && tenant == "" {
		return w.states
	}
	if _, err := w.objects.Head(context.Background(), prefixed.StateKey(state.OutermostStack(s.name), s.env.region)); err == nil {
		return prefixed
	}
	if tenant == s.env.account || tenant == "" && w.creator(w.states.StateKey(s.name, s.env.region)) == s.env.account {
		return w.states
	}
	return prefixed
}
