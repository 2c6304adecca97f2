package sim

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The invariants that isolate stacks with different identities (account, region and name) from each other.
const (
	writesOwnState            = "no run writes the state of another identity"
	readsOwnState             = "no run reads the state of another identity"
	importsFromOwnEnvironment = "an imported value comes from the importer's account and region"
	storedOnce                = "a stack's state is stored at one address"
)

// watchRead checks, after a successful read from the store, that the process was allowed to read the file.
func (w *world) watchRead(p *process, c intercept.Call) {
	f, ok := parseKey(c.Of)
	if !ok || p.writesBehind {
		return
	}
	if f.prefix == "" && (c.Of == layout.DefaultPrefix+"/" || strings.HasSuffix(c.Of, "/exports.json")) {
		w.access.mu.Lock()
		w.access.searching[p] = true
		w.access.mu.Unlock()
	}
	owner := f.prefix
	if owner == "" {
		owner = w.creator(f.key)
	}
	if owner != "" && !w.mayRead(p, f, owner) {
		w.violate(readsOwnState, "%s reads %s, which belongs to account %s", p.name, f.key, owner)
	}
}

// mayRead reports whether a process may read a file. The last argument is the account that owns the file.
func (w *world) mayRead(p *process, f stackFile, owner string) bool {
	r := w.access.permissionsOf(p)
	switch {
	case slices.Contains(r.reads, f.in(owner)):
		return true
	case r.inAccount(owner) && (f.stack == "" || f.name == stateName):
		// A process may read the state of any stack in its own account, to resolve references or to find out who exports or imports a
		// value.
		return true
	case r.inAccount(owner) && (f.name == sidecarName || f.name == lockName || f.name == journalName):
		// The engine reads these files of other stacks in its account. It does so to find imported values, and to check whether another
		// deploy still reserves an export name or a resource's policy.
		return true
	case f.isLocking():
		return f.prefix == "" && f.name == lockName || w.mayLock(p, r, f)
	case w.mayMove(p, r, f):
		return true
	case f.prefix != "" && f.name == stateName:
		// While it moves one stack's state, the process may read the account's other state files, to rebuild a missing list of exports.
		return w.mayMove(p, r, stackFile{prefix: f.prefix})
	case f.prefix != "":
		return false
	case f.name == sidecarName || f.name == stateName && !w.sidecarNamesAccount(p, f):
		// The key has no account ID. The engine must read the stack's metadata file (the sidecar) to learn which account owns the key.
		return true
	case f.name == journalName && r.inAccount(second.account) && p.id <= w.lastTenancy(f):
		// The process reads another stack's rollback journal to see what that stack has reserved, such as an export name. It uses the old
		// S3 key, because the stack's state was moved after the process had looked up its location.
		return true
	case f.name == journalName && r.inAccount(account) && w.lastTenancy(f) == 0:
		// The process reads another stack's rollback journal to see what that stack has reserved, such as an export name. The journal is
		// left over from Slipway 0.2.0, which never saved a state file for that stack.
		return true
	case f.name == stateName && r.searching && (r.inAccount(account) || w.legacy && r.inAccount(second.account)):
		// The process is scanning all state files whose S3 keys have no account prefix, for example to rebuild the list of exports. It may
		// do so if its own account stores state under such keys. The scan includes other accounts' files, because a file's owner is known
		// only after the file has been read.
		return true
	}
	if f.isHistory() {
		// The process may read the deployment history that a stack of the same name in another account left under the same S3 keys. See
		// also writeShared.
		return w.usesSharedKeys(r, f) && (w.tenant(f.stack, f.region) != owner || w.wasTenant(p, r, f))
	}
	// Before a deploy, the engine loads all of a stack's files at once. It can't tell that they belong to another account's stack of the
	// same name until it has read them.
	return w.usesSharedKeys(r, f) && (f.name == stateName || f.name == journalName)
}

// sidecarNamesAccount reports whether a stack's sidecar (the metadata file next to its state) already contained an account ID when the
// process started. It applies to object keys without an account prefix.
func (w *world) sidecarNamesAccount(p *process, f stackFile) bool {
	sidecar, err := w.objects.Get(context.Background(), w.states.SidecarKey(f.stack, f.region))
	w.access.mu.Lock()
	defer w.access.mu.Unlock()
	return err == nil && namesAccount(sidecar.Body) && p.id > w.access.accountFirstRecorded[sidecar.Key]
}

func namesAccount(sidecar []byte) bool { return accountIn(sidecar) != "" }

// accountIn returns the account ID that is stored in a sidecar, or "".
func accountIn(sidecar []byte) string {
	var s struct{ Next struct{ Account string } }
	if json.Unmarshal(sidecar, &s) != nil {
		return ""
	}
	return s.Next.Account
}

// usesSharedKeys reports whether r covers a stack that may own the file f. The S3 key of f has no account prefix, so it could belong to
// either of two stacks with that name. One is in the state bucket's own account. The other is one that Slipway 0.2.0 deployed to a second
// account.
func (w *world) usesSharedKeys(r permissions, f stackFile) bool {
	legacy := f.in(second.account)
	return slices.Contains(r.reads, f.in(account)) || w.isLegacy(legacy) && slices.Contains(r.reads, legacy)
}

// mayLock reports whether a process may access a lock, or the queue of runs that wait for the lock. Locks and queues belong to a location
// in the bucket, not to an account. Releases and takeovers of locks are checked separately, by watchLock.
func (w *world) mayLock(p *process, r permissions, f stackFile) bool {
	switch {
	case p.action == "sweep":
		return true
	case f.prefix == "":
		return w.usesSharedKeys(r, f)
	}
	return slices.Contains(r.reads, f.in(f.prefix)) || w.mayMove(p, r, f)
}

// leftByClosedRun reports whether a lock was left by a closed run in one of r's accounts. A run releases such a lock if it protects a
// claim that the run needs.
func (w *world) leftByClosedRun(r permissions, lock []byte) bool {
	runID, _ := layout.RunOfOwner(ownerIn(lock))
	h, err := w.log.Header(context.Background(), runID)
	return err == nil && h.Status == runlog.StatusClosed && r.inAccount(h.Stack.Account)
}

// mayMove reports whether the process may access a file in order to move a stack's state. Release 0.2.0 stored state under keys without an
// account prefix, and a move takes it to keys with one. A run must have recorded the move, and the process must be allowed to continue it.
func (w *world) mayMove(p *process, r permissions, f stackFile) bool {
	if f.prefix != "" && f.prefix != second.account || !w.legacy {
		return false
	}
	if f.stack != "" && !w.usesSharedKeys(r, f) && p.action != "sweep" {
		return false
	}
	runs, err := w.log.ListRuns(context.Background(), runlog.Filter{})
	if err != nil {
		panic(err) // the in-memory store never fails
	}
	return slices.ContainsFunc(runs, func(h runlog.Header) bool {
		// f belongs to no stack, as with the list of an account's exports. Moving any stack's state updates that list.
		if f.stack == "" {
			return len(h.Moving) > 0 && (r.inAccount(account) || p.action == "sweep")
		}
		return slices.Contains(h.Moving, f.in(second.account))
	})
}

// watchWrite checks a write that has taken effect. The last two arguments are the file's content before and after the write. Each is nil
// if the file does not exist at that point.
func (w *world) watchWrite(p *process, c intercept.Call, was, body []byte) {
	f, ok := parseKey(c.Of)
	if !ok {
		w.access.noteRequest(c)
		return
	}
	if was == nil && body == nil {
		return
	}
	if p.writesBehind {
		w.access.mu.Lock()
		p = w.access.requesters[f.key]
		w.access.mu.Unlock()
	}
	r := w.access.permissionsOf(p)
	if f.isHistory() {
		// A process that coordinates several stacks may write the history of any of them. It does so for a stack whose own deploy never
		// starts.
		r.writes = r.reads
	}
	var allowed bool
	switch {
	case f.stack == "":
		allowed = f.prefix == "" || r.inAccount(f.prefix) || w.mayMove(p, r, f)
	case f.isLocking():
		allowed = w.mayLock(p, r, f) || f.name == lockName && body == nil && w.leftByClosedRun(r, was)
		if f.prefix != "" && f.name == lockName && !r.inAccount(f.prefix) {
			p.moving = body != nil
		}
	case f.prefix != "":
		// The S3 key has an account prefix. The account that owns the state bucket is a special case, because its state has no prefix.
		// Under its own prefix, it may write only the history files of runs that had nothing to do.
		allowed = slices.Contains(r.writes, f.in(f.prefix)) && (f.prefix != account || f.isHistory()) || w.mayMove(p, r, f) && w.isCopy(f, body)
	default:
		allowed = w.writeShared(p, r, f, was, body)
	}
	if !allowed {
		w.violate(writesOwnState, "%s writes %s, and acts for %v", p.name, f.key, r.writes)
	}
}

// writeShared reports whether the process may write f, a file whose S3 key has no account prefix. Stacks of the same name in different
// accounts share such keys. writeShared also records which account wrote the file.
func (w *world) writeShared(p *process, r permissions, f stackFile, was, body []byte) bool {
	creator := w.creator(f.key)
	tenant := w.tenant(f.stack, f.region)
	writer := w.writerOf(p, r, f, body)
	newest := w.newestProcess()
	w.access.mu.Lock()
	w.access.creators[f.key] = writer
	if body == nil {
		delete(w.access.creators, f.key)
	}
	if f.name == sidecarName && (was == nil || w.legacy && !namesAccount(was)) {
		w.access.accountFirstRecorded[f.key] = newest
	}
	if tenant == second.account {
		w.access.lastLegacyWrite[f.in(tenant)] = newest
	}
	w.access.mu.Unlock()
	switch {
	case creator == second.account && body == nil && w.mayMove(p, r, f):
		w.recordSituation(StateMoved)
		return true
	case writer == "":
		return false
	}
	if writer == second.account && !w.oldRelease && f.name == stateName && creator != "" {
		if body == nil {
			w.recordSituation(LegacyDestroyed)
		} else {
			w.recordSituation(LegacyUpdated)
		}
	}
	if f.isHistory() && (tenant == "" || tenant == writer || w.wasTenant(p, r, f)) {
		// The deployment history of a destroyed stack stays in S3. The next stack that uses the same S3 keys may append to it.
		return true
	}
	if f.name == journalName && w.lastTenancy(f) == 0 {
		// Ignore who created the rollback journal. A first deploy that fails before creating anything leaves no state, only a journal that
		// refers to no resource.
		creator = ""
	}
	return (creator == "" || creator == writer) && (tenant == "" || tenant == writer)
}

// newestProcess returns the ID of the most recently started process. IDs only increase, so the result can serve as a timestamp.
func (w *world) newestProcess() int {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	return w.ids
}

// writerOf returns the account on whose behalf a process writes a file whose key has no account prefix. It returns "" if none of the
// process's stacks may be stored under that key.
//
// A process that recovers runs can act for two accounts at once: the state bucket's own, and the one that release 0.2.0 deployed to. The
// content of a new file then decides. A sidecar (a stack's metadata file) belongs to the account whose ID it contains. A history file
// belongs to the account of the run that it describes.
func (w *world) writerOf(p *process, r permissions, f stackFile, body []byte) string {
	legacy := f.in(second.account)
	forOwn := slices.Contains(r.writes, f.in(account))
	forLegacy := w.isLegacy(legacy) && slices.Contains(r.writes, legacy)
	switch owner := cmp.Or(w.tenant(f.stack, f.region), w.creator(f.key)); {
	case forOwn && owner == "" && f.name == sidecarName && accountIn(body) == account:
		return account
	case forLegacy && owner == "" && f.isHistory() && w.accountOfRunIn(f.name+string(body)) == second.account:
		return second.account
	case forLegacy && (!forOwn || owner == second.account || owner == "" && w.recovers(p, legacy)):
		return second.account
	case forOwn:
		return account
	}
	return ""
}

var anyRunID = regexp.MustCompile(`\d{8}T\d{9}Z-[0-9a-f]{8}`)

// accountOfRunIn finds the first run ID in text, and returns that run's account or "".
func (w *world) accountOfRunIn(text string) string {
	h, _ := w.log.Header(context.Background(), anyRunID.FindString(text)) // ignore the error: for an unknown run, the result is ""
	return h.Stack.Account
}

// wasTenant reports whether a process may write history files under the keys that a stack had in release 0.2.0, even after its state has
// moved to keys with an account prefix. The process must work on that stack, and must have started before the move.
//
// This is allowed because a run writes its history even if it never gets the lock. Without the lock, the state can move between the time
// when the run looks up the keys and the time when it writes.
func (w *world) wasTenant(p *process, r permissions, f stackFile) bool {
	return slices.Contains(r.reads, f.in(second.account)) && p.id <= w.lastTenancy(f)
}

// lastTenancy returns when the stack that f names last wrote its state under the S3 keys of Slipway 0.2.0, which have no account prefix. It
// returns 0 if that never happened. Process IDs only increase, so the ID of the newest process serves as the time.
func (w *world) lastTenancy(f stackFile) int {
	w.access.mu.Lock()
	defer w.access.mu.Unlock()
	return w.access.lastLegacyWrite[f.in(second.account)]
}

// recovers reports whether a process is recovering a run of the stack. That is the case if the process has detected that the run is dead,
// and the run is not closed yet.
func (w *world) recovers(p *process, ref addrs.StackRef) bool {
	w.access.mu.Lock()
	var ids []string
	for _, id := range w.access.deadRuns[p] {
		ids = append(ids, id, w.access.partners[id]) // the run of a deployment's only stack dies with the deployment's execution
	}
	w.access.mu.Unlock()
	return slices.ContainsFunc(ids, func(id string) bool {
		h, err := w.log.Header(context.Background(), id)
		h.Stack.Name = state.OutermostStack(h.Stack.Name)
		return err == nil && h.Stack == ref && h.Status != runlog.StatusClosed
	})
}

// isCopy reports whether a write belongs to the move of a stack's file from its old S3 key to the key with an account prefix. The old file
// must belong to that account, and body must equal its content.
func (w *world) isCopy(f stackFile, body []byte) bool {
	key := strings.TrimSuffix(w.states.StateKey(f.stack, f.region), stateName) + f.name
	if f.name == sidecarName {
		key = w.states.SidecarKey(f.stack, f.region)
	}
	original, err := w.objects.Get(context.Background(), key)
	// Don't compare the contents of history files. They are written without the lock, so they can change while the state is being moved.
	return err == nil && w.creator(key) == f.prefix && (f.isHistory() || slices.Equal(original.Body, body))
}

// originMark precedes the account and region in the value of an export.
const originMark = "from:"

// checkImports checks that every imported value in a resource's properties comes from the resource's own account and region.
func (c *cloud) checkImports(typ string, props map[string]any) {
	text := textOf(typ, props)
	for word := range strings.FieldsSeq(text) {
		if origin, ok := strings.CutPrefix(word, originMark); ok && origin != c.env.account+":"+c.env.region {
			c.w.violate(importsFromOwnEnvironment, "%s in account %s and region %s gets a value from %s", ownerOf(text), c.env.account, c.env.region, origin)
		}
	}
}

// checkMoved checks that the state which release 0.2.0 wrote for the second account has moved completely to keys with an account prefix. It
// is called after the bucket's own account has deployed stacks under the old keys. Except for history files, no file of the second account
// may remain there.
func (w *world) checkMoved() {
	w.access.mu.Lock()
	defer w.access.mu.Unlock()
	for _, key := range slices.Sorted(maps.Keys(w.access.creators)) {
		if f, _ := parseKey(key); w.access.creators[key] != account && !f.isHistory() {
			w.violate(storedOnce, "%s still belongs to account %s", key, w.access.creators[key])
		}
	}
}
