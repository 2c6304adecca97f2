//go:build emulators

package realaccount

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Ledger is a file that lists every resource that a run may have created and has not deleted. Each entry is written to disk before the
// create request is sent.
type Ledger struct {
	path string
	lock *os.File

	mu   sync.Mutex
	file ledgerFile
}

type ledgerFile struct {
	// Endpoint is the custom endpoint at which the resources were created. It is empty for real AWS.
	Endpoint string  `json:"endpoint,omitempty"`
	Entries  []entry `json:"entries"`
}

// stackType is the entry type for a CloudFormation stack.
const stackType = "stack"

// entry holds the data that a provider needs to find a created resource and delete it.
type entry struct {
	Type       string `json:"type"`
	PhysicalID string `json:"physicalId,omitempty"` // PhysicalID is empty while the outcome of the create is unknown.
	Stack      string `json:"stack,omitempty"`
	LogicalID  string `json:"logicalId,omitempty"`
	Operation  string `json:"operation"`
	Token      string `json:"token,omitempty"`
	Attempt    int    `json:"attempt,omitempty"`
	NameSuffix string `json:"nameSuffix,omitempty"`
	NameEnd    string `json:"nameEnd,omitempty"`
	// Created holds the properties of the create request.
	Created map[string]any `json:"created,omitempty"`
	// Current holds the properties of the most recent update request.
	Current map[string]any `json:"current,omitempty"`
}

func (e entry) String() string { return e.Type + " " + cmp.Or(e.PhysicalID, e.Stack+"/"+e.LogicalID) }

func openLedger(path, endpoint string) (*Ledger, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	lock, err := os.Create(path + ".lock")
	if err != nil {
		return nil, err
	}
	l := &Ledger{path: path, lock: lock}
	if err := l.load(endpoint); err != nil {
		lock.Close()
		return nil, fmt.Errorf("opening the ledger %s: %w", path, err)
	}
	return l, nil
}

func (l *Ledger) load(endpoint string) error {
	if err := syscall.Flock(int(l.lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return fmt.Errorf("another run is using it: %w", err)
	}
	switch raw, err := os.ReadFile(l.path); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return err
	default:
		d := json.NewDecoder(bytes.NewReader(raw))
		d.UseNumber()
		if err := d.Decode(&l.file); err != nil {
			return err
		}
	}
	// Refuse to use the ledger with a different endpoint. Its resources would not be found there, and would be dropped from the ledger as if
	// they had been deleted.
	if len(l.file.Entries) > 0 && l.file.Endpoint != endpoint {
		return fmt.Errorf("its resources are at %s, and this run is for %s", cmp.Or(l.file.Endpoint, "AWS"), cmp.Or(endpoint, "AWS"))
	}
	l.file.Endpoint = endpoint
	return nil
}

// change edits the entries and replaces the file atomically.
func (l *Ledger) change(edit func([]entry) []entry) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.file.Entries = edit(l.file.Entries)
	raw, err := json.MarshalIndent(l.file, "", "  ")
	if err != nil {
		return err
	}
	next, err := os.OpenFile(l.path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = next.Write(raw)
	if err := errors.Join(err, next.Sync(), next.Close()); err != nil {
		return err
	}
	return os.Rename(next.Name(), l.path)
}

func (l *Ledger) entries() []entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.file.Entries)
}

// add records a resource in the ledger, unless the same create operation is already recorded. The earlier entry is then kept, because it
// may contain the physical ID.
func (l *Ledger) add(e entry) error {
	return l.change(func(all []entry) []entry {
		if slices.ContainsFunc(all, func(other entry) bool { return other.Operation == e.Operation }) {
			return all
		}
		return append(all, e)
	})
}

func (l *Ledger) edit(chosen func(entry) bool, edit func(*entry)) error {
	return l.change(func(all []entry) []entry {
		for i := range all {
			if chosen(all[i]) {
				edit(&all[i])
			}
		}
		return all
	})
}

func (l *Ledger) drop(chosen func(entry) bool) error {
	return l.change(func(all []entry) []entry { return slices.DeleteFunc(all, chosen) })
}

// AddStack records a CloudFormation stack that is about to be created. The name must be unique.
func (l *Ledger) AddStack(name string) error {
	return l.add(entry{Type: stackType, PhysicalID: name, Operation: name})
}

// Recording wraps providers so that they list each resource that they create in the ledger, the file of resources to clean up.
func (l *Ledger) Recording(providers map[string]provider.Provider) map[string]provider.Provider {
	out := make(map[string]provider.Provider, len(providers))
	for typeName, p := range providers {
		out[typeName] = recording{p, l}
	}
	return out
}

type recording struct {
	provider.Provider
	ledger *Ledger
}

func operationOf(req provider.Request) string { return cmp.Or(req.Operation, req.Token) }

func resourceOf(req provider.Request) func(entry) bool {
	return func(e entry) bool { return e.Type == req.Type && e.PhysicalID == req.PhysicalID }
}

func (r recording) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	err := r.ledger.add(entry{
		Type: req.Type, Stack: req.Stack, LogicalID: req.LogicalID, Operation: operationOf(req), Token: req.Token, Attempt: req.Attempt,
		NameSuffix: req.NameSuffix, NameEnd: req.NameEnd, Created: req.Properties, Current: req.Properties,
	})
	if err != nil {
		return provider.Progress{}, err
	}
	p, err := r.Provider.Create(ctx, req)
	return p, r.note(req, p, err)
}

func (r recording) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if err := r.ledger.edit(resourceOf(req), func(e *entry) { e.Current = req.Properties }); err != nil {
		return provider.Progress{}, err
	}
	p, err := r.Provider.Update(ctx, req)
	return p, r.note(req, p, err)
}

func (r recording) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	p, err := r.Provider.Delete(ctx, req)
	return p, r.note(req, p, err)
}

func (r recording) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	p, err := r.Provider.Poll(ctx, req, h)
	return p, r.note(req, p, err)
}

// note records the result of a step in the ledger, and returns the step's error.
func (r recording) note(req provider.Request, p provider.Progress, stepErr error) error {
	failure := new(provider.Error)
	errors.As(stepErr, &failure)
	ofCreate := func(e entry) bool { return e.Operation == operationOf(req) }
	var err error
	switch id := cmp.Or(p.PhysicalID, failure.PhysicalID); {
	case req.PhysicalID == "" && id != "":
		err = r.ledger.edit(ofCreate, func(e *entry) { e.PhysicalID = id })
	case req.PhysicalID == "" && createdNothing(failure):
		err = r.ledger.drop(func(e entry) bool { return ofCreate(e) && e.PhysicalID == "" })
	case req.PhysicalID == "" || stepErr != nil || !p.Done:
	case req.Properties == nil && p.Skipped == "": // The resource has been deleted.
		err = r.ledger.drop(resourceOf(req))
	case id != "" && id != req.PhysicalID:
		err = r.ledger.edit(resourceOf(req), func(e *entry) { e.PhysicalID = id })
	}
	if err != nil {
		return errors.Join(stepErr, err)
	}
	return stepErr
}

// createdNothing reports whether a create's error proves that no resource was created. An access denial is no proof, because an earlier
// call may have succeeded.
func createdNothing(e *provider.Error) bool {
	return !e.Undecided && (e.NoEffect || slices.Contains([]provider.Kind{provider.KindAlreadyExists, provider.KindNotFound, provider.KindInvalid}, e.Kind))
}
