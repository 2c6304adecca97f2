package run_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// stores are what runs write to, without faults: a test reads there what they have left, and writes as other tools do.
type stores struct {
	testing.TB
	objects *memory.Objects
	log     *memory.RunLog
	states  *state.Store
}

// must ends the test unless a call has gone well, and returns what it has led to.
func must[T any](v T, err error) func(testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// found is must for what need not be there: then it is nil.
func found[T any](v *T, _ string, err error) func(testing.TB) *T {
	if state.IsNotFound(err) {
		v, err = nil, nil
	}
	return must(v, err)
}

func encoded(v any) []byte {
	body, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return body
}

func (s *stores) putRaw(key, body string) {
	s.Helper()
	must(s.objects.Put(s.Context(), key, []byte(body), objectstore.Condition{}))(s)
}

func (s *stores) put(key string, v any) {
	s.Helper()
	s.putRaw(key, string(encoded(v)))
}

// store puts a template where a request finds it.
func (s *stores) store(template object) string {
	s.Helper()
	body := encoded(template)
	key := layout.Template.Key(fmt.Sprintf("%x", sha256.Sum256(body)))
	s.putRaw(key, string(body))
	return key
}

// request is what a run was asked to do.
func (s *stores) request(runID string) (req request.Request) {
	s.Helper()
	if err := json.Unmarshal([]byte(s.objects.Bodies("")["slipway/runs/"+runID+"/request.json"]), &req); err != nil {
		s.Fatal(err)
	}
	return req
}

func (s *stores) header(runID string) runlog.Header {
	s.Helper()
	return must(s.log.Header(s.Context(), runID))(s)
}

// op is the journal's record of an operation.
func (s *stores) op(runID, id string) runlog.Op {
	s.Helper()
	return must(s.log.Op(s.Context(), runID, id))(s)
}

// events lists the events of a type.
func (s *stores) events(runID string, t runlog.EventType) []runlog.Event {
	s.Helper()
	all := must(s.log.Events(s.Context(), runID, ""))(s)
	return slices.DeleteFunc(all, func(ev runlog.Event) bool { return ev.Type != t })
}

// story is what a run has told, for a failing test.
func (s *stores) story(runID string) string {
	var b strings.Builder
	for _, ev := range must(s.log.Events(s.Context(), runID, ""))(s) {
		fmt.Fprintf(&b, "\n  %s %s %s %s", ev.ID, ev.Action, ev.Result, ev.Message)
		if ev.Error != nil {
			fmt.Fprintf(&b, " %s: %s", ev.Error.Code, ev.Error.Message)
		}
		if ev.Failure != nil {
			fmt.Fprintf(&b, " %+v", *ev.Failure)
		}
	}
	for _, d := range s.header(runID).Diagnostics {
		fmt.Fprintf(&b, "\n  %s", d.Error())
	}
	return b.String()
}

// children are the runs of a deployment's stacks, by stack.
func (s *stores) children(runID string) map[string]runlog.Header {
	s.Helper()
	out := map[string]runlog.Header{}
	for _, h := range must(s.log.ListRuns(s.Context(), runlog.Filter{Root: runID}))(s) {
		if h.RunID != runID {
			out[h.Stack.Name] = h
		}
	}
	return out
}

// lock puts a lock as another tool writes it.
func (s *stores) lock(stack, body string) {
	s.Helper()
	s.putRaw(s.states.LockKey(stack, region), body)
}

// unlock takes the lock of a stack away from whoever has it.
func (s *stores) unlock(stack string) {
	s.Helper()
	must(s.states.ForceUnlock(s.Context(), stack, region))(s)
}

// queued are the tickets of the runs that wait for the stack, in order.
func (s *stores) queued() (keys []string) {
	s.Helper()
	for _, i := range must(s.objects.List(s.Context(), s.states.QueuePrefix("App", region), objectstore.Bounds{}))(s) {
		keys = append(keys, i.Key)
	}
	return keys
}

// record is the record of a stack, nil when there is none.
func (s *stores) record(stack string) *state.Record {
	s.Helper()
	return found(s.states.Load(s.Context(), stack, region))(s)
}

// journal is the rollback journal of App, nil when there is none.
func (s *stores) journal() *state.Journal {
	s.Helper()
	return found(s.states.LoadJournal(s.Context(), "App", region))(s)
}

// pending lists the physical ids that wait for their cleanup.
func (s *stores) pending(stack string) (ids []string) {
	s.Helper()
	if c := found(s.states.LoadSidecar(s.Context(), stack, region))(s); c != nil {
		for _, old := range c.Pending(s.record(stack)) {
			ids = append(ids, old.Resource.PhysicalID)
		}
	}
	slices.Sort(ids)
	return ids
}

// edit changes the record as another tool does, which does not ask for the lock of a run.
func (s *stores) edit(fn func(rec *state.Record)) {
	s.Helper()
	rec, etag, err := s.states.Load(s.Context(), "App", region)
	fn(must(rec, err)(s))
	must(s.states.Save(s.Context(), rec, etag))(s)
}

func (s *stores) sidecar() *state.Sidecar {
	s.Helper()
	c, _, err := s.states.LoadSidecar(s.Context(), "App", region)
	return must(c, err)(s)
}

func (s *stores) editSidecar(fn func(c *state.Sidecar)) {
	s.Helper()
	c, etag, err := s.states.LoadSidecar(s.Context(), "App", region)
	fn(must(c, err)(s))
	must(s.states.SaveSidecar(s.Context(), c, etag))(s)
}

// editUnderSidecar changes the record as this product would have written it, with the sidecar bound to it.
func (s *stores) editUnderSidecar(fn func(rec *state.Record)) {
	s.Helper()
	s.edit(fn)
	digest := must(state.Digest(s.record("App")))(s)
	s.editSidecar(func(c *state.Sidecar) { c.Next.StateDigest = digest })
}

// rewrite writes the record over as a tool does that has read it a while ago and asks for no condition.
func (s *stores) rewrite(rec *state.Record) {
	s.Helper()
	s.putRaw(s.states.StateKey("App", region), string(must(rec.Encode())(s)))
}

func (s *stores) deleteRecord() {
	s.Helper()
	if err := s.objects.Delete(s.Context(), s.states.StateKey("App", region), objectstore.Condition{}); err != nil {
		s.Fatal(err)
	}
}

// putRecord puts a record of our version with these members, which need not be sound.
func (s *stores) putRecord(stack, members string) {
	s.Helper()
	s.putRaw(s.states.StateKey(stack, region), `{"version":8,"stackName":"`+stack+`","region":"`+region+`",`+members+`}`)
}

// unreadable puts the record of another stack whose imports can't be read.
func (s *stores) unreadable() {
	s.Helper()
	s.putRecord("Broken", `"resources":"none","imports":"none"`)
}

// putJournal puts a journal as another tool has written it.
func (s *stores) putJournal(segments string) {
	s.Helper()
	s.putRaw(s.states.JournalKey("App", region), `{"journalVersion":1,"stackName":"App","region":"`+region+`","segments":[`+segments+`]}`)
}
