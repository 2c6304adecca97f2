package state

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sort"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Store reads and writes the files of the stacks under one prefix. All its methods work on a single account: either the bucket's own
// account, or the account that was passed to OfAccount. A Store is safe for concurrent use.
type Store struct {
	Objects objectstore.Store
	// Prefix is DefaultPrefix when empty.
	Prefix string
	// Clock is real time when nil.
	Clock clock.Clock
	// Account is the account that owns the bucket. The stacks of other accounts are stored under a key prefix that contains their account
	// ID. If Account is empty, no such prefixes are used, so stacks of the same name in two accounts would share a key. A deploy then
	// rejects the second stack.
	Account string
	// Searches, if set, lets a search of all stacks skip the state files that have not changed since an earlier search.
	Searches *SearchCache
}

// Ref identifies a stack's state within a store.
type Ref struct {
	Stack  string
	Region string
}

// Load returns a stack's state and its ETag, or ErrNotFound. It returns a *DamagedError for damaged state and a *VersionError for a newer
// format.
//
// State in format version 1 is stored under an older key (docs/maintainers/state-format.md#state-file). If the stack has only such state for this
// region, Load returns it with the ETag "", and puts the old object's ETag in Record.LegacyETag.
func (s *Store) Load(ctx context.Context, stack, region string) (*Record, string, error) {
	data, etag, legacy, err := s.read(ctx, stack, region)
	if err != nil {
		return nil, "", err
	}
	rec, err := Decode(data)
	if err != nil {
		return nil, "", fmt.Errorf("reading the state of stack %s in %s: %w", stack, partition.Region(region), inStack(err, stack))
	}
	setStackAndRegion(rec, stack, region)
	if legacy {
		rec.LegacyETag = etag
		etag = ""
	}
	return rec, etag, nil
}

// ETag returns the ETag of the current state, or "" if there is none.
func (s *Store) ETag(ctx context.Context, stack, region string) (string, error) {
	info, err := s.Objects.Head(ctx, s.StateKey(stack, region))
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return "", fmt.Errorf("looking at the state of stack %s in %s: %w", stack, partition.Region(region), err)
	}
	return info.ETag, nil
}

// LoadLenient is like Load, but tolerates damaged state. It is for read-only commands; see DecodeLenient.
func (s *Store) LoadLenient(ctx context.Context, stack, region string) (*Record, string, diag.Diagnostics, error) {
	data, etag, legacy, err := s.read(ctx, stack, region)
	if err != nil {
		return nil, "", nil, err
	}
	rec, warnings, err := DecodeLenient(data)
	if err != nil {
		return nil, "", nil, fmt.Errorf("reading the state of stack %s in %s: %w", stack, partition.Region(region), inStack(err, stack))
	}
	setStackAndRegion(rec, stack, region)
	if legacy {
		rec.LegacyETag = etag
		etag = ""
	}
	return rec, etag, named(warnings, stack), nil
}

// Look returns a stack's state for read-only use. Unlike Load, it also accepts a file in a newer format, if the file's minReaderVersion
// says that this release can read it.
func (s *Store) Look(ctx context.Context, stack, region string) (*Record, error) {
	rec, _, err := s.Load(ctx, stack, region)
	var newer *VersionError
	if !errors.As(err, &newer) {
		return rec, err
	}
	rec, _, found, lenientErr := s.LoadLenient(ctx, stack, region)
	if lenientErr != nil || len(found) > 0 {
		return nil, err
	}
	return rec, nil
}

// setStackAndRegion overwrites the stack name and region in a state (rec) with those in the S3 key that it was read from. Save builds the
// key from these two fields, so this ensures that it writes to the same object. cdkd, another tool that writes these files, corrects the
// fields in the same way.
func setStackAndRegion(rec *Record, stack, region string) {
	rec.StackName, rec.Region = stack, partition.Region(region)
}

// inStack adds a stack name to an error about a damaged or unsupported state file. It replaces any name that came from the file's content,
// because the caller passes the name from the S3 key.
func inStack(err error, stack string) error {
	if d, ok := errors.AsType[*DamagedError](err); ok {
		return &DamagedError{Diagnostics: named(d.Diagnostics, stack)}
	}
	if v, ok := errors.AsType[*VersionError](err); ok {
		same := *v
		same.Stack = Printable(stack)
		return &same
	}
	return err
}

func named(ds diag.Diagnostics, stack string) diag.Diagnostics {
	out := make(diag.Diagnostics, len(ds))
	for i, d := range ds {
		d.Stack = Printable(stack)
		out[i] = d
	}
	return out
}

// HasMissedState reports whether a stack has a state, although a read has just found only its sidecar. S3 denies only new objects, so an
// older sidecar costs no request.
func (s *Store) HasMissedState(ctx context.Context, stack, region string, sidecar *Sidecar) bool {
	if sidecar.Next.StateDigest == "" || s.now().Sub(time.UnixMilli(sidecar.LastModified)) > objectstore.DoubtfulFor {
		return false
	}

	_, err := s.Objects.Get(objectstore.Expected(ctx), s.StateKey(stack, region))

	return !errors.Is(err, objectstore.ErrNotFound)
}

func (s *Store) read(ctx context.Context, stack, region string) (data []byte, etag string, legacy bool, err error) {
	key := s.StateKey(stack, region)
	obj, err := s.Objects.Get(ctx, key)
	if err == nil {
		return obj.Body, obj.ETag, false, nil
	}
	if !errors.Is(err, objectstore.ErrNotFound) {
		return nil, "", false, fmt.Errorf("reading the state of stack %s in %s: %w", stack, partition.Region(region), err)
	}
	obj, err = s.Objects.Get(ctx, s.legacyStateKey(stack))
	switch {
	case errors.Is(err, objectstore.ErrNotFound):
		return nil, "", false, fmt.Errorf("state of stack %s in %s: %w", stack, partition.Region(region), ErrNotFound)
	case err != nil:
		return nil, "", false, fmt.Errorf("reading the state of stack %s in %s: %w", stack, partition.Region(region), err)
	}
	if of := legacyRegion(obj.Body); of != "" && of != partition.Region(region) {
		return nil, "", false, fmt.Errorf("state of stack %s in %s: %w", stack, partition.Region(region), ErrNotFound)
	}
	return obj.Body, obj.ETag, true, nil
}

// legacyRegion returns the region that is stored in a version 1 state file, or "".
func legacyRegion(body []byte) string {
	var head struct {
		Region any `json:"region"`
	}
	if unmarshal(body, &head) != nil {
		return ""
	}
	r, _ := head.Region.(string)
	return partition.Region(r)
}

// Save writes the state and returns its new ETag. etag is the ETag that was read, or "" if there was no state. Save sets rec's Version,
// LastModified and Region. The write is conditional, and returns ErrModified if another process has written in between. If the stored
// state already has the same content, as after a lost response or a retry, Save succeeds.
func (s *Store) Save(ctx context.Context, rec *Record, etag string) (string, error) {
	newETag, _, err := s.save(ctx, rec, etag)
	return newETag, err
}

// save implements Save. The second result is true if the stored state already had the same content.
func (s *Store) save(ctx context.Context, rec *Record, etag string) (newETag string, stood bool, err error) {
	rec.Version, rec.LastModified, rec.Region = rec.versionToWrite(), s.now().UnixMilli(), partition.Region(rec.Region)
	rec.Conversion = Conversion{}
	if rec.StackName == "" || rec.Region == "" {
		return "", false, errors.New("saving the state: it names no stack or no region")
	}
	body, err := rec.Encode()
	if err != nil {
		return "", false, err
	}
	same := func(stands []byte) bool { return sameState(stands, rec) }
	newETag, stood, err = s.putOrFind(ctx, s.StateKey(rec.StackName, rec.Region), body, etag, same)
	if err != nil {
		return "", false, fmt.Errorf("saving the state of stack %s in %s: %w", rec.StackName, rec.Region, err)
	}
	if rec.LegacyETag != "" {
		// The state is now stored under the current key, so readers ignore the key of format version 1. If this delete fails, it only leaves an
		// unused file.
		_ = s.Objects.Delete(ctx, s.legacyStateKey(rec.StackName), objectstore.Condition{IfMatch: rec.LegacyETag})
		rec.LegacyETag = ""
	}
	return newETag, stood, nil
}

// put writes an object conditionally. An empty etag means that the object must not exist. If the condition fails, put checks whether the
// stored object already has the new content, because an earlier attempt of the same request may have succeeded.
func (s *Store) put(ctx context.Context, key string, body []byte, etag string, same func([]byte) bool) (string, error) {
	newETag, _, err := s.putOrFind(ctx, key, body, etag, same)
	return newETag, err
}

// putOrFind does the conditional write for put. found is true if the condition failed, but the object already had the same content.
func (s *Store) putOrFind(ctx context.Context, key string, body []byte, etag string, same func([]byte) bool) (newETag string, found bool, err error) {
	newETag, err = s.Objects.Put(ctx, key, body, onlyIf(etag))
	if err == nil {
		return newETag, false, nil
	}
	if errors.Is(err, objectstore.ErrNotFound) {
		return "", false, fmt.Errorf("it is gone: %w", ErrModified)
	}
	if !errors.Is(err, objectstore.ErrPrecondition) {
		return "", false, err
	}
	obj, err := s.Objects.Get(ctx, key)
	switch {
	case errors.Is(err, objectstore.ErrNotFound):
		return "", false, fmt.Errorf("it is gone: %w", ErrModified)
	case err != nil:
		return "", false, err
	case bytes.Equal(obj.Body, body) || same != nil && same(obj.Body):
		return obj.ETag, true, nil
	}
	return "", false, ErrModified
}

func onlyIf(etag string) objectstore.Condition {
	if etag == "" {
		return objectstore.Condition{IfNoneMatch: true}
	}
	return objectstore.Condition{IfMatch: etag}
}

func sameState(stands []byte, rec *Record) bool {
	other, err := Decode(stands)
	if err != nil {
		return false
	}
	a, errA := Digest(other)
	b, errB := Digest(rec)
	return errA == nil && errB == nil && a == b
}

// Delete removes a stack's state, and succeeds if there is none. It returns ErrModified if the ETag does not match.
//
// State in format version 1 is stored under an older key. Delete also removes such state for the same stack and region, because Load would
// otherwise fall back to it. With an empty etag, Delete removes only that old state.
func (s *Store) Delete(ctx context.Context, stack, region, etag string) error {
	if etag != "" {
		if err := s.remove(ctx, s.StateKey(stack, region), etag); err != nil {
			return fmt.Errorf("deleting the state of stack %s in %s: %w", stack, partition.Region(region), err)
		}
	}
	obj, err := s.Objects.Get(ctx, s.legacyStateKey(stack))
	if err == nil {
		if of := legacyRegion(obj.Body); of != "" && of != partition.Region(region) {
			return nil
		}
		err = s.remove(ctx, s.legacyStateKey(stack), obj.ETag)
	}
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return fmt.Errorf("deleting the version 1 state of stack %s: %w", stack, err)
	}
	return nil
}

// remove deletes an object. It returns ErrModified if the object has another ETag, and succeeds if the object does not exist.
func (s *Store) remove(ctx context.Context, key, etag string) error {
	err := s.Objects.Delete(ctx, key, objectstore.Condition{IfMatch: etag})
	if errors.Is(err, objectstore.ErrPrecondition) {
		return ErrModified
	}
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	return err
}

// List returns every stack that has state, ordered by name and then region. The key of state in format version 1 has no region. The region
// then comes from the file's content, and may be empty.
func (s *Store) List(ctx context.Context) ([]Ref, error) {
	refs, _, err := s.ListWithETags(ctx)
	return refs, err
}

// ListWithETags is like List, and also returns the ETag that each state had in the listing. State in format version 1 has none.
func (s *Store) ListWithETags(ctx context.Context) ([]Ref, map[Ref]string, error) {
	infos, err := s.listFiles(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("listing the state files: %w", err)
	}
	var refs []Ref
	etags := map[Ref]string{}
	base := s.prefix() + "/"
	name := "/" + layout.State.Name()
	var legacy []string
	for _, info := range infos {
		rest, ok := strings.CutSuffix(strings.TrimPrefix(info.Key, base), name)
		if !ok {
			continue
		}
		switch parts := strings.Split(rest, "/"); {
		case len(parts) == 2 && parts[0] != "" && parts[1] != "":
			ref := Ref{Stack: parts[0], Region: parts[1]}
			etags[ref] = info.ETag
			refs = append(refs, ref)
		case len(parts) == 1 && parts[0] != "":
			legacy = append(legacy, parts[0])
		}
	}
	for _, stack := range legacy {
		obj, err := s.Objects.Get(ctx, s.legacyStateKey(stack))
		if errors.Is(err, objectstore.ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, nil, fmt.Errorf("listing the state files: reading the version 1 state of stack %s: %w", stack, err)
		}
		ref := Ref{Stack: stack, Region: legacyRegion(obj.Body)}
		if _, known := etags[ref]; !known {
			refs = append(refs, ref)
		}
	}
	sort.Slice(refs, func(i, j int) bool {
		if refs[i].Stack != refs[j].Stack {
			return refs[i].Stack < refs[j].Stack
		}
		return refs[i].Region < refs[j].Region
	})
	return refs, etags, nil
}

// listFiles lists the S3 objects of this store's stacks. It leaves out the event files of past deploys, and the stacks of other accounts.
func (s *Store) listFiles(ctx context.Context) ([]objectstore.Info, error) {
	base := s.prefix() + "/"
	return s.Objects.List(ctx, base, objectstore.Bounds{Folders: []string{base + layout.AccountsFolder + "/"}, Delimiter: layout.HistoryDelimiter})
}
