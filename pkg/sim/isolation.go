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
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// The invariants that keep identities apart.
const (
	writesOwnState = "no run writes the state of another identity"
	readsOwnState  = "no run reads the state of another identity"
	importsAtHome  = "an imported value comes from the importer's account and region"
	storedOnce     = "a stack's state is stored at one address"
)

// watchRead checks a read that has succeeded.
func (w *world) watchRead(p *process, c intercept.Call) {
	f, ok := parseKey(c.Of)
	if !ok || p.writesBehind {
		return
	}
	if f.prefix == "" && (c.Of == state.DefaultPrefix+"/" || strings.HasSuffix(c.Of, "/exports.json")) {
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

// mayRead lists the reads that are allowed of a file that belongs to the account owner.
func (w *world) mayRead(p *process, f stackFile, owner string) bool {
	r := w.access.rightsOf(p)
	switch {
	case slices.Contains(r.reads, f.in(owner)):
		return true
	case r.inAccount(owner) && (f.stack == "" || f.name == stateName):
		return true // a reference, or a search for exports or importers, within the account
	case r.inAccount(owner) && (f.name == sidecarName || f.name == lockName || f.name == journalName):
		return true // the values that an importer has, and whether a run's claims still count
	case f.isLocking():
		return f.prefix == "" && f.name == lockName || w.mayLock(p, r, f)
	case w.mayMove(p, r, f):
		return true
	case f.prefix != "" && f.name == stateName:
		return w.mayMove(p, r, stackFile{prefix: f.prefix}) // a move rebuilds the account's exports index if there is none
	case f.prefix != "":
		return false
	case f.name == sidecarName || f.name == stateName && !w.sidecarNamesAccount(p, f):
		return true // the sidecar says which account's stack is under the shared keys
	case f.name == journalName && r.inAccount(second.account) && p.id <= w.lastTenancy(f):
		return true // the stack with a claim was moved after the process had looked up its address
	case f.name == journalName && r.inAccount(account) && w.lastTenancy(f) == 0:
		return true // the stack with a claim continues a journal that a legacy stack without state has left
	case f.name == stateName && r.searching && (r.inAccount(account) || w.legacy && r.inAccount(second.account)):
		// An account that uses the shared keys searches them, or rebuilds their index. The engine reads the state before it checks the account.
		return true
	}
	if f.isHistory() {
		return w.usesSharedKeys(r, f) && (w.tenant(f.stack, f.region) != owner || w.wasTenant(p, r, f)) // as for writes
	}
	// The planner loads the files at a stack's address together, and learns from them that another account has the address.
	return w.usesSharedKeys(r, f) && (f.name == stateName || f.name == journalName)
}

// sidecarNamesAccount reports whether the sidecar of a stack under the shared keys has named an account since a process started.
func (w *world) sidecarNamesAccount(p *process, f stackFile) bool {
	sidecar, err := w.objects.Get(context.Background(), w.states.SidecarKey(f.stack, f.region))
	w.access.mu.Lock()
	defer w.access.mu.Unlock()
	return err == nil && namesAccount(sidecar.Body) && p.id > w.access.named[sidecar.Key]
}

func namesAccount(sidecar []byte) bool { return accountIn(sidecar) != "" }

// accountIn returns the account that a sidecar names, or "".
func accountIn(sidecar []byte) string {
	var s struct{ Next struct{ Account string } }
	if json.Unmarshal(sidecar, &s) != nil {
		return ""
	}
	return s.Next.Account
}

// usesSharedKeys reports whether a process acts for one of the two identities that can have the shared keys of the file's stack.
func (w *world) usesSharedKeys(r rights, f stackFile) bool {
	legacy := f.in(second.account)
	return slices.Contains(r.reads, f.in(account)) || w.isLegacy(legacy) && slices.Contains(r.reads, legacy)
}

// mayLock reports whether a process may use a lock or its queue. These belong to an address, and watchLock checks who loses a lock.
func (w *world) mayLock(p *process, r rights, f stackFile) bool {
	switch {
	case p.action == "sweep":
		return true
	case f.prefix == "":
		return w.usesSharedKeys(r, f)
	}
	return slices.Contains(r.reads, f.in(f.prefix)) || w.mayMove(p, r, f)
}

// mayMove reports whether the file belongs to a legacy stack that a run has recorded as moving, and the process may continue that move.
func (w *world) mayMove(p *process, r rights, f stackFile) bool {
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
		if f.stack == "" { // the move updates the account's exports index
			return len(h.Moving) > 0 && (r.inAccount(account) || p.action == "sweep")
		}
		return slices.Contains(h.Moving, f.in(second.account))
	})
}

// watchWrite checks a write that has taken effect. was and body are the content before and after it, or nil if there is no file.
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
	r := w.access.rightsOf(p)
	if f.isHistory() {
		r.writes = r.reads // a deployment ends the runs that it has never started
	}
	var allowed bool
	switch {
	case f.stack == "":
		allowed = f.prefix == "" || r.inAccount(f.prefix) || w.mayMove(p, r, f)
	case f.isLocking():
		allowed = w.mayLock(p, r, f)
		if f.prefix != "" && f.name == lockName && !r.inAccount(f.prefix) {
			p.moving = body != nil
		}
	case f.prefix != "":
		// The prefix of the own account is an empty address: only the history of a run that found nothing to do is written there.
		allowed = slices.Contains(r.writes, f.in(f.prefix)) && (f.prefix != account || f.isHistory()) || w.mayMove(p, r, f) && w.isCopy(f, body)
	default:
		allowed = w.writeShared(p, r, f, was, body)
	}
	if !allowed {
		w.violate(writesOwnState, "%s writes %s, and acts for %v", p.name, f.key, r.writes)
	}
}

// writeShared checks a write to a stack's file under the shared keys, and records who has created the file.
func (w *world) writeShared(p *process, r rights, f stackFile, was, body []byte) bool {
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
		w.access.named[f.key] = newest
	}
	if tenant == second.account {
		w.access.vacated[f.in(tenant)] = newest
	}
	w.access.mu.Unlock()
	switch {
	case creator == second.account && body == nil && w.mayMove(p, r, f):
		w.meet(StateMoved)
		return true
	case writer == "":
		return false
	}
	if writer == second.account && !w.oldRelease && f.name == stateName && creator != "" {
		if body == nil {
			w.meet(LegacyDestroyed)
		} else {
			w.meet(LegacyUpdated)
		}
	}
	if f.isHistory() && (tenant == "" || tenant == writer || w.wasTenant(p, r, f)) {
		return true // the history of a destroyed stack stays under the shared keys, and the next stack there continues it
	}
	if f.name == journalName && w.lastTenancy(f) == 0 {
		creator = "" // a first deploy that fails before it has created anything leaves a journal without state, which names no resource
	}
	return (creator == "" || creator == writer) && (tenant == "" || tenant == writer)
}

// newestProcess returns the ID of the last process that has started. IDs grow, so it marks a moment.
func (w *world) newestProcess() int {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	return w.ids
}

// writerOf returns the account for which a process writes a file under the shared keys, or "" if it acts for no stack that may be there.
// A process that recovers runs can act for both accounts. The first sidecar that it writes then says whose run it is recovering, and a new
// file of the history belongs to the account of the run that it describes.
func (w *world) writerOf(p *process, r rights, f stackFile, body []byte) string {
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

// accountOfRunIn returns the account of the first run that a text names, or "".
func (w *world) accountOfRunIn(text string) string {
	h, _ := w.log.Header(context.Background(), anyRunID.FindString(text)) // an unknown run has no account
	return h.Stack.Account
}

// wasTenant reports whether a process acts for a legacy stack that had the shared keys when the process started. A run that does not get
// the lock writes its history without one, so a move can come between its lookup of the address and that write.
func (w *world) wasTenant(p *process, r rights, f stackFile) bool {
	return slices.Contains(r.reads, f.in(second.account)) && p.id <= w.lastTenancy(f)
}

// lastTenancy returns the entry of accessLog.vacated for a file's stack, or 0 if the legacy stack never had state.
func (w *world) lastTenancy(f stackFile) int {
	w.access.mu.Lock()
	defer w.access.mu.Unlock()
	return w.access.vacated[f.in(second.account)]
}

// recovers reports whether a process has found a run of a stack dead, and the run is not closed yet.
func (w *world) recovers(p *process, ref runlog.StackRef) bool {
	w.access.mu.Lock()
	ids := slices.Clone(w.access.deadRuns[p])
	w.access.mu.Unlock()
	return slices.ContainsFunc(ids, func(id string) bool {
		h, err := w.log.Header(context.Background(), id)
		h.Stack.Name = state.OutermostStack(h.Stack.Name)
		return err == nil && h.Stack == ref && h.Status != runlog.StatusClosed
	})
}

// isCopy reports whether a file that is written below an account's prefix is a copy of the same file under the shared keys.
func (w *world) isCopy(f stackFile, body []byte) bool {
	key := strings.TrimSuffix(w.states.StateKey(f.stack, f.region), stateName) + f.name
	if f.name == sidecarName {
		key = w.states.SidecarKey(f.stack, f.region)
	}
	original, err := w.objects.Get(context.Background(), key)
	// The history is written without the lock, so it can change during the move.
	return err == nil && w.creator(key) == f.prefix && (f.isHistory() || slices.Equal(original.Body, body))
}

// originMark precedes the account and region in the value of an export.
const originMark = "from:"

// checkImports checks the values that a resource is created or updated with.
func (c *cloud) checkImports(typ string, props map[string]any) {
	text := textOf(typ, props)
	for word := range strings.FieldsSeq(text) {
		if origin, ok := strings.CutPrefix(word, originMark); ok && origin != c.env.account+":"+c.env.region {
			c.w.violate(importsAtHome, "%s in account %s and region %s gets a value from %s", ownerOf(text), c.env.account, c.env.region, origin)
		}
	}
}

// checkMoved checks that a legacy stack has left nothing under the shared keys once the own account has deployed there.
func (w *world) checkMoved() {
	w.access.mu.Lock()
	defer w.access.mu.Unlock()
	for _, key := range slices.Sorted(maps.Keys(w.access.creators)) {
		if f, _ := parseKey(key); w.access.creators[key] != account && !f.isHistory() {
			w.violate(storedOnce, "%s still belongs to account %s", key, w.access.creators[key])
		}
	}
}
