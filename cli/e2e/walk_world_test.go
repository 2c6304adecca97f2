package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// This file runs the commands of a random walk against the sandbox, and checks the invariants after each command.

// walkFailing is the logical ID of the resource whose create always fails.
const walkFailing = "Failing"

// walkPlace identifies a resource in an account. If stack is set, id is a logical ID in that stack. If stack is empty, id is a physical ID.
type walkPlace struct{ account, stack, id string }

type walkWorld struct {
	*testing.T
	dir   string
	plane plane.Plane
	log   []string
	// live holds the properties of each resource that exists in the simulated AWS.
	live map[walkPlace]jsonObject
	// current holds the physical ID that the state records for each logical ID.
	current map[walkPlace]string
	// held maps each logical ID to all of its physical IDs in the state. There can be several, because a replaced resource stays in the
	// state until it is deleted.
	held map[walkPlace][]string
	// released is the set of resources that may exist without belonging to a stack, because a retention policy or a command removed them from
	// the state.
	released map[walkPlace]bool
	// deletable has an entry for every resource that has ever been in the state. The value is true if a deploy was ever allowed to delete
	// the resource, because its policy was not Retain.
	deletable map[walkPlace]bool

	// deletedByHand may be in the state without existing.
	deletedByHand walkPlace

	mu sync.Mutex
	// protected makes every delete of an existing resource fail.
	protected bool
	// sent records the delete requests of the last command.
	sent []provider.Request
}

// keptOpen is a Plane that stays open across commands, because opening a Plane takes longer than most commands do.
type keptOpen struct{ plane.Plane }

func (keptOpen) Close() error { return nil }

func newWalkWorld(t *testing.T) *walkWorld {
	w := &walkWorld{T: t, dir: t.TempDir(), released: map[walkPlace]bool{}, deletable: map[walkPlace]bool{}}
	plane, err := local.Open(t.Context(), local.Options{
		Dir: filepath.Join(w.dir, "local"), Region: "us-east-1", WrapProvider: func(p provider.Provider) provider.Provider { return walkFaults{p, w} },
	})
	w.must(err)
	t.Cleanup(func() { _ = plane.Close() })
	w.plane = plane
	return w
}

func (w *walkWorld) must(err error) {
	w.Helper()
	if err != nil {
		w.broken("%v", err)
	}
}

// broken fails the test and prints the steps that the random walk has taken.
func (w *walkWorld) broken(format string, args ...any) {
	w.Helper()
	w.Fatalf("%s\n\n%s", fmt.Sprintf(format, args...), strings.Join(w.log, "\n"))
}

// walkFaults wraps a resource provider. It makes the creates and deletes fail that the randomized test has chosen, and records every
// delete.
type walkFaults struct {
	provider.Provider
	w *walkWorld
}

func (f walkFaults) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.LogicalID == walkFailing {
		return provider.Progress{}, &provider.Error{Kind: provider.KindInvalid, Code: "ValidationException", Message: "the create is refused"}
	}
	return f.Provider.Create(ctx, req)
}

func (f walkFaults) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	f.w.mu.Lock()
	f.w.sent = append(f.w.sent, req)
	protected := f.w.protected
	f.w.mu.Unlock()
	if protected {
		return provider.Progress{}, &provider.Error{Kind: provider.KindInvalid, Code: "ValidationException", Message: "the resource is protected"}
	}
	return f.Provider.Delete(ctx, req)
}

// run runs a command and then checks the invariants. It returns the exit code, the standard output, and the combined output.
func (w *walkWorld) run(args ...string) (code int, stdout, all string) {
	var out, errs bytes.Buffer
	env := &command.Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: &out}, Err: views.Stream{Writer: &errs}, In: strings.NewReader("")},
		Getenv:  func(string) string { return "" }, Clock: clock.Real{},
		Open: func(context.Context, command.GlobalFlags) (plane.Plane, error) { return keptOpen{w.plane}, nil },
	}
	w.sent = nil
	code = command.Run(w.Context(), env, append(slices.Clone(args), "--local"))
	all = out.String() + errs.String()
	w.log = append(w.log, strings.ReplaceAll(fmt.Sprintf("$ slipway %s: exit code %d", strings.Join(args, " "), code), w.dir, "app"))
	if !slices.Contains(args, "--json") || code != command.ExitDone {
		w.log = append(w.log, "\t"+strings.ReplaceAll(strings.TrimSpace(all), "\n", "\n\t"))
	}
	if strings.Contains(all, walkSecret) {
		w.broken("the command has printed a secret")
	}
	if code > 2 || strings.Contains(strings.ToLower(all), "internal error") {
		w.broken("the command has crashed")
	}
	w.checkOwners()
	return code, out.String(), all
}

// change runs a deploy, destroy or rollback, first as a dry run and then for real. It checks that each delete was in the dry run's plan.
// Resources that the command itself created are exempt, because a rollback may delete them.
func (w *walkWorld) change(args ...string) (code int, all string) {
	_, stdout, _ := w.run(append(slices.Clone(args), "--dry-run", "--json")...)
	var shown views.ResultDocument
	w.must(json.Unmarshal([]byte(stdout), &shown))
	existed, current := w.live, w.current
	code, _, all = w.run(append(args, "--yes")...)
	for _, req := range w.sent {
		isCurrent := current[walkPlace{req.Account, req.Stack, req.LogicalID}] == req.PhysicalID || args[0] == "rollback"
		if existed[walkPlace{account: req.Account, id: req.PhysicalID}] != nil && !planDeletes(shown.Plan, req, isCurrent) {
			w.broken("%s of %s in account %s was deleted, and the plan was %s", req.PhysicalID, req.Stack, req.Account, stdout)
		}
	}
	return code, all
}

// planDeletes reports whether the plans announce the delete request req. isCurrent is true if req deletes the resource that the logical ID
// currently refers to, and false if it deletes an old resource left from a replacement.
func planDeletes(views []plan.StackView, req provider.Request, isCurrent bool) bool {
	return slices.ContainsFunc(views, func(v plan.StackView) bool {
		return v.Account == req.Account && slices.ContainsFunc(v.Changes, func(c diff.Change) bool {
			switch {
			case c.Retain || v.Stack != req.Stack || c.LogicalID != req.LogicalID:
				return false
			case c.Leftover != "":
				return c.Leftover == req.PhysicalID
			}
			return isCurrent && (c.Action == diff.ActionDelete || c.Action == diff.ActionReplace)
		})
	})
}

// checkOwners compares the sandbox with the state. Every resource in the state must exist and have exactly one owner. Every other resource
// in the sandbox must await deletion or be listed in w.released. A resource whose policy was always Retain must still exist.
func (w *walkWorld) checkOwners() {
	list, err := w.plane.Capabilities().Simulation.List(w.Context(), sandbox.Filter{})
	w.must(err)
	w.live, w.current, w.held = map[walkPlace]jsonObject{}, map[walkPlace]string{}, map[walkPlace][]string{}
	for _, r := range list {
		w.live[walkPlace{account: r.Account, id: r.Identifier}] = r.Properties
	}
	bucket := stackstate.New(w.plane.States(), nil)
	stacks, err := bucket.List(w.Context())
	w.must(err)
	owners := map[walkPlace]string{}
	for _, at := range stacks {
		w.readState(bucket.Of(at), owners)
	}
	for at := range w.live {
		if owners[at] == "" && !w.released[at] {
			w.broken("%s in account %s exists and has no owner", at.id, at.account)
		}
	}
	for at, deletable := range w.deletable {
		if !deletable && w.live[at] == nil {
			w.broken("%s in account %s always had the policy Retain, and was deleted", at.id, at.account)
		}
	}
}

// readState adds the resources of a stack to owners.
func (w *walkWorld) readState(files stackstate.Files, owners map[walkPlace]string) {
	rec, err := files.Look(w.Context())
	w.must(err)
	for id, r := range rec.Resources {
		at, owner := walkPlace{account: files.Account, id: r.PhysicalID}, files.Name+"/"+id
		switch {
		case r.ResourceType == "AWS::CloudFormation::Stack":
			continue
		case w.live[at] == nil && at != w.deletedByHand:
			w.broken("%s in account %s is %s, which does not exist", owner, at.account, at.id)
		case owners[at] != "":
			w.broken("%s in account %s belongs to %s and to %s", at.id, at.account, owners[at], owner)
		}
		logical := walkPlace{at.account, files.Name, id}
		owners[at], w.current[logical], w.held[logical] = owner, r.PhysicalID, []string{r.PhysicalID}
		retained := r.DeletionPolicy == "Retain"
		w.released[at], w.deletable[at] = w.released[at] || retained, w.deletable[at] || !retained
	}
	for _, o := range rec.Orphans {
		w.released[walkPlace{account: files.Account, id: o.Resource.PhysicalID}] = true
	}
	sidecar, _, err := files.LoadSidecar(w.Context())
	if state.IsNotFound(err) {
		return
	}
	w.must(err)
	for _, old := range sidecar.Cleanup {
		at := walkPlace{account: files.Account, id: old.Resource.PhysicalID}
		if owners[at] == files.Name+"/"+old.LogicalID {
			continue // The old resource of a replacement is in use again. Slipway drops its pending deletion when it next saves the state.
		}
		if owners[at] != "" {
			w.broken("%s in account %s belongs to %s, and awaits deletion in %s", at.id, at.account, owners[at], files.Name)
		}
		logical := walkPlace{at.account, files.Name, old.LogicalID}
		owners[at], w.held[logical] = files.Name+"/"+old.LogicalID+" (old)", append(w.held[logical], at.id)
	}
}

// checkNoSecretIsStored searches the database that has the state, the runs and their events.
func (w *walkWorld) checkNoSecretIsStored() {
	files, err := filepath.Glob(filepath.Join(w.dir, "local", "slipway.db*"))
	w.must(err)
	for _, name := range files {
		body, err := os.ReadFile(name)
		w.must(err)
		if bytes.Contains(body, []byte(walkSecret)) {
			w.broken("%s contains a secret", filepath.Base(name))
		}
	}
}
