// Package claims keeps the runs of different stacks from taking the same export or slot at once.
//
// The saved states say who owns and who uses what, but they lack the work of unfinished runs. A run therefore claims what it is about to
// change, and then reads the states. Of two runs, one always sees either the other's claim or the other's state.
//
// All claims of an account are in one document, so one conditional write takes all that a run needs, or none. Claims are never released.
// They count while their run holds its stack's lock or can be rolled back, and later runs remove those that no longer count.
package claims

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Mode says what a run does with the thing that it claims. A higher mode includes the lower ones. The numbers are stored.
type Mode int

const (
	// Use imports a new value. Any number of runs may do that at once.
	Use Mode = iota + 1
	// Share fills a slot that may have several owners. It is like Change, but a rollback does not need it.
	Share
	// Change changes an export or a slot, or gives it up. It excludes the runs of other deployments. The plan of its own deployment has
	// put the stacks in order.
	Change
	// Own becomes the only owner. It also excludes a second new owner in its own deployment.
	Own
)

// Claim is one thing that a run needs.
type Claim struct {
	// Key identifies the thing in its account.
	Key  string
	Mode Mode
	// Subject and LogicalID are for messages. LogicalID may be empty.
	Subject, LogicalID string
}

// Export returns a claim on an export.
func Export(region, name string, mode Mode) Claim {
	return Claim{Key: "export/" + partition.Region(region) + "/" + name, Mode: mode, Subject: "the export " + name}
}

// Claimant is the run of an outermost stack. It also holds the claims of its nested stacks, because it can roll them back.
type Claimant struct {
	Stack         addrs.StackRef  `json:"stack"`
	AccountPrefix bool            `json:"accountPrefix,omitempty"`
	RunID         string          `json:"runId"`
	Deployment    string          `json:"deployment"`
	Claims        map[string]Mode `json:"claims"`
}

type document struct {
	Version   int        `json:"version"`
	Claimants []Claimant `json:"holders"`
}

// Conflict is a claim that another run prevents.
type Conflict struct {
	Claim    Claim
	Claimant Claimant
	// Lock is the lock of that run. It is nil if the run has failed and can still be rolled back.
	Lock *state.StandingLock
}

// Store takes claims.
type Store struct {
	Objects objectstore.Store
	States  stackstate.Bucket
	// Batches may be nil. Each run then writes the document by itself.
	Batches *Batches
}

const (
	// maxAttempts limits the conditional writes. Each failed one means that another run has succeeded.
	maxAttempts = 100
	// checkedClaimants is how many unrelated claimants a run checks for removal. A run adds only one, so the document stays small.
	checkedClaimants = 2
)

// Take gives a claimant all the wanted claims, or none if it returns a conflict. It is idempotent. together are the stacks of the claimant's
// deployment, which continues from their failed runs.
func (s Store) Take(ctx context.Context, self Claimant, wanted []Claim, together []addrs.StackRef) (*Conflict, error) {
	key := layout.Claims.Key(s.States.Prefix(), self.Stack.Account)
	r := &request{self: self, wanted: wanted, together: together}
	err := s.Batches.join(ctx, key+" "+self.Deployment, r, func(batch []*request) error { return s.write(ctx, key, batch) })
	if err != nil {
		return nil, err
	}
	return r.conflict, nil
}

// request is one call of Take. conflict is its result, once the document has been written.
type request struct {
	self     Claimant
	wanted   []Claim
	together []addrs.StackRef
	conflict *Conflict
}

// write applies requests to the document in order, with one write. A request that has a conflict changes nothing.
func (s Store) write(ctx context.Context, key string, batch []*request) error {
	checks := checkedClaimants
	return objectstore.Shared{Store: s.Objects, Key: key, Clock: s.States.Clock(), Attempts: maxAttempts}.Update(ctx, func() ([]byte, string, error) {
		doc, etag, err := s.load(ctx, key)
		if err != nil {
			return nil, "", err
		}

		known := s.readStatuses(ctx, doc.Claimants, checks, batch)
		changed := false
		for _, r := range batch {
			var after []Claimant
			if after, r.conflict, err = s.add(ctx, doc.Claimants, known, checks, r); err != nil {
				return nil, "", err
			}
			if r.conflict == nil {
				doc.Claimants = after
				changed = true
				checks = 0
			}
		}
		if !changed {
			return nil, "", nil
		}
		body, err := runstore.Encode(key, document{Version: runstore.Version, Claimants: doc.Claimants})
		return body, etag, err
	})
}

// claimantStatus has the results of Store.status.
type claimantStatus struct {
	lock   *state.StandingLock
	counts bool
	err    error
}

// readStatuses concurrently checks the claimants that add will need for a batch, and returns the results by run ID. An error matters only
// if add gets as far as its claimant.
func (s Store) readStatuses(ctx context.Context, all []Claimant, checks int, batch []*request) map[string]claimantStatus {
	var needed []Claimant
	for i, other := range all {
		needs := func(r *request) bool {
			return other.RunID != r.self.RunID && (i < checks || len(blockedBy(other, r.self, r.wanted)) > 0)
		}
		if slices.ContainsFunc(batch, needs) {
			needed = append(needed, other)
		}
	}

	statuses, _ := parallel.Map(needed, func(other Claimant) (status claimantStatus, _ error) {
		status.lock, status.counts, status.err = s.status(ctx, other)
		return status, nil
	})

	known := make(map[string]claimantStatus, len(needed))
	for i, other := range needed {
		known[other.RunID] = statuses[i]
	}
	return known
}

// add returns the claimants after a request has taken its claims. It removes those that no longer count, if they are in the way or among
// the first checks of the list.
func (s Store) add(ctx context.Context, all []Claimant, known map[string]claimantStatus, checks int, r *request) ([]Claimant, *Conflict, error) {
	self := r.self
	self.Claims = map[string]Mode{}
	var unchecked, checked []Claimant
	for i, other := range all {
		if other.RunID == self.RunID {
			maps.Copy(self.Claims, other.Claims)
			continue
		}
		blocked := blockedBy(other, self, r.wanted)
		if len(blocked) == 0 && i >= checks {
			unchecked = append(unchecked, other)
			continue
		}
		status, ok := known[other.RunID]
		if !ok { // An earlier request of the batch has added or changed it.
			status.lock, status.counts, status.err = s.status(ctx, other)
		}
		if status.err != nil {
			return nil, nil, status.err
		}
		if !status.counts {
			continue
		}
		for _, c := range blocked {
			if status.lock != nil || (neededForRollback(other.Claims[c.Key], c.Mode) && !slices.Contains(r.together, other.Stack)) {
				return nil, &Conflict{Claim: c, Claimant: other, Lock: status.lock}, nil
			}
		}
		checked = append(checked, other)
	}
	for _, c := range r.wanted {
		self.Claims[c.Key] = max(self.Claims[c.Key], c.Mode)
	}
	return slices.Concat(unchecked, checked, []Claimant{self}), nil, nil
}

// blockedBy returns the wanted claims that another claimant's claims exclude, if those still count.
func blockedBy(other, self Claimant, wanted []Claim) []Claim {
	if other.Stack == self.Stack {
		return nil // The stack's lock keeps its runs apart.
	}
	return slices.DeleteFunc(slices.Clone(wanted), func(c Claim) bool {
		held, ok := other.Claims[c.Key]
		if other.Deployment == self.Deployment {
			return held != Own || c.Mode != Own
		}
		return !ok || held == Use && c.Mode == Use
	})
}

// neededForRollback reports whether a failed run's claim still excludes another one. Its state has what it has imported and acquired, but not
// what its rollback would restore or remove.
func neededForRollback(held, wanted Mode) bool { return held == Change || held == Own && wanted == Use }

// status reports whether a claimant's claims still count, and returns its lock if it has one. It uses the stack's files and not the run log,
// because --direct and a control plane can share a bucket. A run writes its rollback journal before it releases its lock.
func (s Store) status(ctx context.Context, h Claimant) (_ *state.StandingLock, counts bool, _ error) {
	files := s.States.Of(addrs.StateAddress{StackRef: h.Stack, AccountPrefix: h.AccountPrefix})
	if !h.AccountPrefix && h.Stack.Account != s.States.Account() { // Its state may have been moved since.
		var err error
		if files, err = s.States.Find(ctx, h.Stack); err != nil {
			return nil, false, err
		}
	}
	lock, err := files.ReadLock(ctx)
	if err != nil && !state.IsNotFound(err) {
		return nil, false, err
	}
	if runID, _ := layout.RunOfOwner(lock.Owner); runID == h.RunID || lock.Unreadable {
		return &lock, true, nil
	}
	journal, _, err := files.LoadJournal(ctx)
	if state.IsNotFound(err) {
		return nil, false, nil
	}
	if err != nil {
		_, transient := runstore.AsDiagnostics(err)
		return nil, true, transient // A damaged journal may have the run.
	}
	return nil, slices.ContainsFunc(journal.Segments, func(seg state.Segment) bool {
		return seg.RunID == h.RunID && seg.Reason != state.ReasonRollbackClean
	}), nil
}

// load returns the document and its ETag.
func (s Store) load(ctx context.Context, key string) (document, string, error) {
	var doc document
	stored, err := s.Objects.Get(ctx, key)
	if runstore.IsAbsent(err) {
		return doc, "", nil
	}
	if err == nil {
		err = runstore.Decode(key, stored.Body, &doc)
	}
	return doc, stored.ETag, err
}
