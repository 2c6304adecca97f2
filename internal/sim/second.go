package sim

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// forceUnlock removes a stack's lock, like a user who believes that the lock's holder is dead and runs force-unlock. Sometimes another
// tool takes the lock immediately.
func (w *world) forceUnlock(s *stack) {
	taken := w.s.faults.rng.IntN(2) == 0
	if w.removeLock(s) && taken {
		w.simulateOtherTool(s)
	}
}

// removeLock removes a stack's lock, and reports whether it has done so.
func (w *world) removeLock(s *stack) bool {
	store := w.storeOf(s)
	held, err := store.ReadLock(context.Background(), s.name, s.env.region)
	if err != nil || w.guardsMove(s, held) {
		return false
	}
	w.s.note("somebody", "force-unlock", s.id()+" "+held.Owner)
	w.forced[s.id()] = true
	if runID, ours := layout.RunOfOwner(held.Owner); ours {
		w.removedLocks[runID] = true
		if h, err := w.log.Header(context.Background(), runID); err == nil && h.Status != runlog.StatusClosed {
			w.s.met[LostLock] = true
			w.unlocked[runID] = w.unlocked[runID] || h.Status != runlog.StatusSettling
			// The lock may be held by a deploy of a stack with the same name in another account. Mark that stack as force-unlocked too.
			w.forced[environmentOf(h.Stack).qualify(h.Stack.Name)] = true
		}
	}
	if _, err := store.ForceUnlock(context.Background(), s.name, s.env.region); err != nil {
		panic(err) // the in-memory store never fails
	}
	return true
}

// wasUnlocked reports whether somebody has removed the lock of a run, or that of a run which it is nested in. The engine's LockLost
// alone excuses nothing, because it is under test.
func (w *world) wasUnlocked(h runlog.Header) bool {
	if w.removedLocks[h.RunID] {
		return true
	}

	parent, err := w.log.Header(context.Background(), h.Parent)
	return err == nil && isNested(h.Stack.Name) && w.wasUnlocked(parent)
}

// guardsMove reports whether a lock protects a move of a stack's state to object keys with an account prefix. The move may be running or
// about to start. The simulation never force-unlocks such a lock. During a move the state exists twice, and only the locks prevent a write
// to one copy. Such a write would cause a conflict that must be resolved manually.
func (w *world) guardsMove(s *stack, held state.StandingLock) bool {
	if !w.legacy || s.env.region != second.region {
		return false
	}
	runID, _ := layout.RunOfOwner(held.Owner)
	h, err := w.log.Header(context.Background(), runID)
	return err == nil && h.Stack.Account == account && (s.env == second || w.tenant(s.name, s.env.region) == second.account)
}

// secondWriter simulates cdkd, another CDK deploy tool, changing a randomly chosen stack.
func (w *world) secondWriter() {
	w.simulateOtherTool(w.stacks[w.s.faults.rng.IntN(len(w.stacks))])
}

// simulateOtherTool simulates another deployment tool, cdkd. If the stack is not locked, the tool writes a lock in its own format, changes one
// resource, saves the state with a conditional write, and releases the lock.
func (w *world) simulateOtherTool(s *stack) {
	rng := w.s.faults.rng
	what := rng.IntN(4)
	at := rng.IntN(100)
	tag := number(rng.IntN(1 << 20))
	if w.otherToolStacks[s.id()] {
		return // another tool is already working on the stack, and conflicts between two other tools are not under test
	}
	p := w.process("cdkd on " + s.id())
	p.noFaults = true
	p.writes = []addrs.StackRef{s.ref()}
	prefix := w.storeOf(s).OwnPrefix()
	w.otherToolStacks[s.id()] = true
	go func() {
		defer func() {
			w.s.mu.Lock()
			defer w.s.mu.Unlock()
			delete(w.otherToolStacks, s.id())
		}()
		states := &state.Store{Objects: w.objectsOf(p), Clock: p, Prefix: prefix}
		ctx := context.Background()
		lock, err := states.Acquire(ctx, s.name, s.env.region, "somebody@cdkd:4711", "deploy")
		if err != nil {
			return
		}
		defer lock.Release(ctx) //nolint:errcheck // ignore the error, because it is harmless if the lock has already been removed
		if w.storeOf(s).OwnPrefix() != prefix {
			// Slipway has moved the stack's state to S3 keys with an account prefix. cdkd, the simulated tool, can't detect that. Assume
			// that its user notices and stops.
			return
		}
		w.s.met[OtherTool] = true
		// removed identifies the resource that an earlier pass of the loop deleted from the fake AWS, or is "". If saving the state failed,
		// the next pass must not delete a second resource.
		removed := ""
		for range 6 {
			rec, etag, err := states.Load(ctx, s.name, s.env.region)
			if err != nil || len(rec.Resources) == 0 {
				return
			}
			if w.storeOf(s).OwnPrefix() != prefix {
				// The same S3 keys now hold the state of another account's stack. That stack's first deploy saved it after cdkd took over
				// the lock.
				return
			}
			w.s.park(&gate{p: p, method: "works", detail: s.name})
			w.s.mu.Lock()
			w.noteOtherTool(p)
			if !removeFromState(rec, removed) {
				removed = w.applyOtherToolChange(s, rec, what, at, tag)
			}
			w.s.mu.Unlock()
			// When cdkd saves a stack's state, it drops the top-level JSON keys that it does not know.
			rec.Orphans = nil
			rec.Extensions = state.RecordExtensions{}
			rec.Extra = nil
			if _, err = states.Save(ctx, rec, etag); err == nil || !strings.Contains(err.Error(), "modified") {
				return
			}
		}
	}()
}

// removeFromState removes a resource from the state, by type and physical id, and reports whether it was there.
func removeFromState(rec *state.Record, key string) bool {
	for id, r := range rec.Resources {
		if r.ResourceType+" "+r.PhysicalID == key {
			delete(rec.Resources, id)
			return true
		}
	}
	return false
}

// applyOtherToolChange makes the other tool's change to one resource, in both the state and the account. If the change is a deletion, the result is the
// deleted resource's key.
func (w *world) applyOtherToolChange(s *stack, rec *state.Record, what, at int, tag string) (removed string) {
	ids := slices.Sorted(maps.Keys(rec.Resources))
	id := ids[at%len(ids)]
	r := rec.Resources[id]
	if r.ResourceType == nestedStack {
		return ""
	}
	w.touched[s.id()+"/"+id] = true
	c := w.clouds[s.env]
	t := c.live[r.ResourceType+" "+r.PhysicalID]
	switch {
	case what == 0 && t != nil:
		if !w.forced[s.id()] || !s.pinned(id) {
			c.removeLocked(t)
			delete(rec.Resources, id)
			return r.ResourceType + " " + r.PhysicalID
		}
	case what == 1:
		id := "X" + tag
		typ := "AWS::EC2::InternetGateway"
		props := map[string]any{"Tags": []any{map[string]any{"Key": "text", "Value": s.name + "/" + id + " foreign"}}}
		pid := "foreign-" + tag
		if c.live[typ+" "+pid] == nil {
			c.live[typ+" "+pid] = &liveResource{typ: typ, id: pid, props: props, owner: s.name + "/" + id, foreign: true}
		}
		rec.Resources[id] = &state.Resource{PhysicalID: pid, ResourceType: typ, Properties: props, ProvisionedBy: "cc-api", Attributes: map[string]any{"InternetGatewayId": pid}}
	case t != nil && kindOf(t.typ).text == "Tags":
		props := map[string]any{}
		for k, v := range r.Properties {
			props[k] = v
		}
		props["Tags"] = []any{map[string]any{"Key": "text", "Value": s.name + "/" + id + " changed " + tag}}
		changed := *r
		changed.Properties = props
		rec.Resources[id] = &changed
		live := map[string]any{}
		for k, v := range t.props {
			live[k] = v
		}
		live["Tags"] = props["Tags"]
		t.props = live
	}
	return ""
}

func (s *stack) pinned(id string) bool { return len(s.resources) > 0 && s.resources[0].id == id }
