package state

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sort"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// IndexVersion is the format version of the exports index and of the deployments index. Files with a higher version are rejected.
const IndexVersion = 1

// ExportsIndex is exports.json, which maps output names to their values and stacks (docs/maintainers/state-format.md#outputs-and-exports). Each region
// has an index. A stack is listed in the index of the region in which the deploy command ran, which may differ from the stack's region. The
// index is only a cache of the state files, and no decision depends on it alone.
type ExportsIndex struct {
	IndexVersion int               `json:"indexVersion"`
	Region       string            `json:"region"`
	Exports      map[string]Export `json:"exports"`
	// LastModified is Unix milliseconds.
	LastModified int64                      `json:"lastModified"`
	Extra        map[string]json.RawMessage `json:"-"`
}

type plainExportsIndex ExportsIndex

func (v ExportsIndex) MarshalJSON() ([]byte, error) { return withExtra(plainExportsIndex(v), v.Extra) }
func (v *ExportsIndex) UnmarshalJSON(data []byte) error {
	return intoWithExtra(data, (*plainExportsIndex)(v), &v.Extra)
}

// Export is one output and the stack that produces it.
type Export struct {
	// Value is nil if the producing stack could not resolve the output. In that case cdkd writes no value.
	Value          any    `json:"value,omitzero"`
	ProducerStack  string `json:"producerStack"`
	ProducerRegion string `json:"producerRegion"`
	// Preview is set if the producing stack is part of a preview, a group of stacks that expires. It is the preview's name (see
	// Record.Preview). Only the result of a lookup has it.
	Preview string `json:"-"`
	// OutdatedBy is the result of Record.OutdatedBy. Only the result of a lookup has it.
	OutdatedBy string                     `json:"-"`
	Extra      map[string]json.RawMessage `json:"-"`
}

type plainExport Export

func (v Export) MarshalJSON() ([]byte, error) { return withExtra(plainExport(v), v.Extra) }
func (v *Export) UnmarshalJSON(data []byte) error {
	return intoWithExtra(data, (*plainExport)(v), &v.Extra)
}

// Importer is a stack whose last deploy read an export of another stack.
type Importer struct {
	Stack      string
	Region     string
	ExportName string
}

// DecodeExports reads an exports index.
func DecodeExports(data []byte) (*ExportsIndex, error) {
	x := &ExportsIndex{}
	if err := versioned(data, x, &x.IndexVersion, "exports index", "", "indexVersion"); err != nil {
		return nil, err
	}
	if x.Exports == nil {
		return nil, damagedFile("exports index", "", errors.New("it has no exports"))
	}
	return x, nil
}

// Encode renders the index as cdkd does.
func (x *ExportsIndex) Encode() ([]byte, error) { return pretty(x) }

const (
	indexAttempts      = 8
	maxConcurrentReads = 16
)

// loadExports returns the exports index of a region and its ETag. It rebuilds a missing or damaged index in memory from that region's
// state files. The ETag is then that of the damaged file, or "". A rebuild does not read the state of the stack "known", because the
// caller already has that stack's exports.
func (s *Store) loadExports(ctx context.Context, region string, known Ref) (*ExportsIndex, string, error) {
	obj, err := s.Objects.Get(ctx, s.ExportsKey(region))
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return nil, "", fmt.Errorf("reading the exports index of %s: %w", partition.Region(region), err)
	}
	if err == nil {
		x, err := DecodeExports(obj.Body)
		if err == nil {
			return x, obj.ETag, nil
		}
		if !IsDamaged(err) {
			return nil, "", fmt.Errorf("reading the exports index of %s: %w", partition.Region(region), err)
		}
	}
	x := &ExportsIndex{IndexVersion: IndexVersion, Region: partition.Region(region), Exports: map[string]Export{}}
	records, err := s.scan(ctx, Scope{}, known)
	if err != nil {
		return nil, "", fmt.Errorf("rebuilding the exports index of %s: %w", partition.Region(region), err)
	}
	for _, r := range records {
		if r.ref.Region != x.Region || r.rec == nil {
			continue
		}
		for name, value := range r.rec.ResolvedExports() {
			x.Exports[name] = Export{Value: value, ProducerStack: r.ref.Stack, ProducerRegion: r.ref.Region}
		}
	}
	return x, obj.ETag, nil
}

// UpdateExports replaces a stack's entries in the exports index, a file that maps export names to stacks
// (docs/maintainers/state-format.md#outputs-and-exports). It uses the index of indexRegion, the region in which the command runs. A nil map removes the
// stack's entries. Nothing is written if the index is unchanged.
//
// After a conflict with a concurrent update, UpdateExports merges and retries, for up to eight attempts. The index is only a cache, so the
// caller should treat an error as a warning.
func (s *Store) UpdateExports(ctx context.Context, indexRegion, stack, region string, exports map[string]any) error {
	return s.changeExports(ctx, indexRegion, Ref{stack, partition.Region(region)}, func(x *ExportsIndex) {
		for name, e := range x.Exports {
			if _, stays := exports[name]; !stays && e.ProducerStack == stack && partition.Region(e.ProducerRegion) == partition.Region(region) {
				delete(x.Exports, name)
			}
		}
		for name, value := range exports {
			if e, taken := x.Exports[name]; taken && partition.Region(e.ProducerRegion) == x.Region && partition.Region(region) != x.Region {
				// Stacks in two regions export this name. Keep the entry of the stack that is in the index's own region.
				continue
			}
			x.Exports[name] = Export{Value: value, ProducerStack: stack, ProducerRegion: partition.Region(region)}
		}
	})
}

func (s *Store) changeExports(ctx context.Context, region string, known Ref, change func(*ExportsIndex)) error {
	err := s.index(s.ExportsKey(region)).Update(ctx, func() ([]byte, string, error) {
		x, etag, err := s.loadExports(ctx, region, known)
		if err != nil {
			return nil, "", err
		}
		before, err := format.Marshal(x.Exports)
		if err != nil {
			return nil, "", err
		}
		change(x)
		after, err := format.Marshal(x.Exports)
		unchanged := string(before) == string(after) && etag != ""
		if err != nil || unchanged {
			return nil, "", err
		}
		x.LastModified = s.now().UnixMilli()
		body, err := x.Encode()
		return body, etag, err
	})
	if err != nil {
		return fmt.Errorf("updating the exports index of %s: %w", partition.Region(region), err)
	}
	return nil
}

// index returns an index of exports or deployments for an update.
func (s *Store) index(key string) objectstore.Shared {
	return objectstore.Shared{Store: s.Objects, Key: key, Clock: s.Clock, Attempts: indexAttempts}
}

// LookupExportIn finds the stack that exports a name, for Fn::ImportValue. It considers only the stacks that scope includes, and never the
// importing stack (self). It returns ErrNotFound if no stack has the export.
//
// It first consults the exports index of indexRegion. That index is only a cache, so the entry is checked against the exporting stack's
// state. If there is no valid entry, LookupExportIn searches the state files of every region, starting with indexRegion, and corrects the
// index.
func (s *Store) LookupExportIn(ctx context.Context, scope Scope, indexRegion, name string, self Ref) (Export, error) {
	self.Region = partition.Region(self.Region)
	if e, ok := s.indexedExport(ctx, scope, indexRegion, name, self); ok {
		return e, nil
	}
	records, err := s.scan(ctx, scope, Ref{})
	if err != nil {
		return Export{}, fmt.Errorf("looking up export %s: %w", Printable(name), err)
	}
	sort.SliceStable(records, func(i, j int) bool {
		return records[i].ref.Region == partition.Region(indexRegion) && records[j].ref.Region != partition.Region(indexRegion)
	})
	var unread error
	for _, r := range records {
		var value any
		has := false
		if r.rec != nil && r.ref != self {
			value, has = r.rec.Exports()[name]
		}
		if !has && r.err == nil {
			continue
		}
		if ok, err := scope.matches(ctx, r.ref); err != nil {
			return Export{}, fmt.Errorf("looking up export %s: %w", Printable(name), err)
		} else if !ok {
			continue
		}
		if !has {
			unread = r.err
			continue
		}
		e := Export{Value: value, ProducerStack: r.ref.Stack, ProducerRegion: r.ref.Region}
		// Add the export to the index, so that the next lookup need not search. A failure is ignored, because the index is only a cache.
		indexed := e
		e.Preview = r.rec.Preview()
		e.OutdatedBy = r.rec.OutdatedBy(name)
		indexed.Value = r.rec.ResolvedExports()[name]
		_ = s.changeExports(ctx, indexRegion, Ref{}, func(x *ExportsIndex) { x.Exports[name] = indexed })
		return e, nil
	}
	if unread != nil {
		return Export{}, fmt.Errorf("export %s was not found, and the state of some stacks could not be read: %w", Printable(name), unread)
	}
	return Export{}, fmt.Errorf("export %s: %w", Printable(name), ErrNotFound)
}

// indexedExport looks up an export in the index that maps export names to stacks. The index may be stale, so it returns the export only if
// the state of the exporting stack confirms it.
func (s *Store) indexedExport(ctx context.Context, scope Scope, indexRegion, name string, self Ref) (Export, bool) {
	x, err := s.storedExports(ctx, indexRegion)
	if err != nil || x == nil {
		return Export{}, false
	}
	e, ok := x.Exports[name]
	producer := Ref{e.ProducerStack, partition.Region(e.ProducerRegion)}
	if !ok || producer == self {
		return e, false
	}
	if ok, err := scope.includes(ctx, producer); !ok || err != nil {
		return e, false
	}
	rec, _, _, err := s.LoadLenient(ctx, producer.Stack, producer.Region)
	if err != nil {
		return e, false
	}
	e.Preview = rec.Preview()
	e.OutdatedBy = rec.OutdatedBy(name)
	e.Value, ok = rec.Exports()[name]
	return e, ok
}

// storedExports returns the exports index without rebuilding it: nil if it is missing or damaged.
func (s *Store) storedExports(ctx context.Context, region string) (*ExportsIndex, error) {
	obj, err := s.Objects.Get(ctx, s.ExportsKey(region))
	var x *ExportsIndex
	if err == nil {
		x, err = DecodeExports(obj.Body)
	}
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) && !IsDamaged(err) {
		return nil, fmt.Errorf("reading the exports index of %s: %w", partition.Region(region), err)
	}
	return x, nil
}
