package revert

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

var document = format.Document{Member: "version", Newest: 1}

// File has what a revert needs of one version of an outermost stack. The run that has deployed the version can't supply that: runs expire,
// their vault is emptied, and their requests have no physical IDs.
type File struct {
	// Stack is the stack as its deploy has requested it. Its Inherits has the parameters that the stack had afterwards.
	Stack       request.StackSubmitted `json:"stack"`
	DisplayName string                 `json:"displayName"`
	DependsOn   []string               `json:"dependsOn,omitempty"`
	// Options are those of the deploy that describe the app, and not a single deploy.
	Options request.Options `json:"options"`
	// Sealed has the encrypted values of the vault entries that Stack names, by their IDs.
	Sealed []byte `json:"sealed,omitempty"`

	// Snapshots has the stack and its nested stacks, by name. Entries has their stateful and retained resources, by restore.ID.
	Snapshots map[string]restore.Snapshot `json:"snapshots"`
	Entries   map[string]*state.Resource  `json:"entries,omitempty"`
}

// NewFile begins the file for the request of a stack's run. gen describes the state that the run leaves.
func NewFile(req request.Request, gen state.Generation) *File {
	s := req.Stacks[0]
	f := &File{
		Stack: s.StackSubmitted, DisplayName: s.DisplayName, DependsOn: s.DependsOn, Options: withLasting(request.Options{}, req.Options),
		Snapshots: map[string]restore.Snapshot{}, Entries: map[string]*state.Resource{},
	}

	f.Stack.Inherits = &request.Inherited{Parameters: gen.Parameters, NoEcho: gen.NoEcho}
	f.Stack.Assets = nil
	f.Stack.CDKStorage = false // The sidecar says whether the stack still keeps that storage.
	f.Stack.ExpectedState = nil
	f.Stack.Restore = nil
	f.Stack.Return = nil
	return f
}

// KeepAssets forgets all assets but those that the resources refer to, so that the file keeps no others from gc.
func (f *File) KeepAssets(names []string) {
	used := collections.Set(names)
	f.Stack.AssetNames = slices.DeleteFunc(slices.Clone(f.Stack.AssetNames), func(name string) bool { return !used[name] })
	f.Stack.AssetUses = slices.DeleteFunc(slices.Clone(f.Stack.AssetUses), func(use request.AssetUse) bool {
		return !used[cmp.Or(use.At.Key, use.At.Tag)]
	})
}

// withLasting adds those options of a version's deploy that a revert needs too.
func withLasting(o, version request.Options) request.Options {
	o.DisableValidation = o.DisableValidation || version.DisableValidation
	o.ResendReferences = o.ResendReferences || version.ResendReferences
	o.RelaxVPCRoutes = cmp.Or(o.RelaxVPCRoutes, version.RelaxVPCRoutes)
	o.NoCloudFormation = o.NoCloudFormation || version.NoCloudFormation
	o.CloudControl = collections.SortUnique(slices.Concat(o.CloudControl, version.CloudControl))
	o.CloudFormation = collections.SortUnique(slices.Concat(o.CloudFormation, version.CloudFormation))
	return o
}

// Add describes the stack or one of its nested stacks. gen may be nil.
func (f *File) Add(name string, rec *state.Record, gen *state.Generation) {
	f.Snapshots[name] = restore.Take(rec, gen)
	for _, r := range rec.Resources {
		if Retains(r) || diff.Stateful(r) {
			f.Entries[restore.ID(r)] = r
		}
	}
}

// content returns the deployed.Version.Content of the file.
func (f *File) content() string {
	s := f.Stack
	body, _ := json.Marshal([]any{ // These types always have a JSON form.
		s.TemplateKey, nestedKeys(s.Nested), s.Inherits, s.Tags, s.TerminationProtection, s.NotificationARNs, f.Snapshots,
	})
	return fmt.Sprintf("%.8x", sha256.Sum256(body))
}

func nestedKeys(nested map[string]request.Nested) (keys []string) {
	for _, id := range slices.Sorted(maps.Keys(nested)) {
		keys = slices.Concat(keys, []string{nested[id].TemplateKey}, nestedKeys(nested[id].Nested))
	}
	return keys
}

// vaultEntries returns the IDs of the vault entries that the stack's request names.
func (f *File) vaultEntries() []string {
	ids := slices.AppendSeq(slices.Collect(maps.Values(f.Stack.NoEcho)), maps.Values(f.Stack.Defaults))
	return append(ids, nestedDefaults(f.Stack.Nested)...)
}

func nestedDefaults(nested map[string]request.Nested) (ids []string) {
	for _, n := range nested {
		ids = append(slices.AppendSeq(ids, maps.Values(n.Defaults)), nestedDefaults(n.Nested)...)
	}
	return ids
}

// Store reads and writes the files of versions.
type Store struct {
	Records deployed.Store
	// Vault is nil in a mode without a key for secrets.
	Vault *secret.Vault
}

// Put stores the file of the version that the deployment root has made, with its secrets from that run's vault. It returns
// deployed.Version.Content, and is idempotent.
func (s Store) Put(ctx context.Context, stack addrs.StackRef, root string, f *File) (content string, err error) {
	key := s.Records.VersionKey(stack, root)
	if f.Sealed, err = s.seal(ctx, key, root, f.vaultEntries()); err != nil {
		return "", err
	}

	body, err := document.Encode(f)
	if err != nil {
		return "", err
	}

	_, err = s.Records.States.Objects().Put(ctx, key, body, objectstore.Condition{IfNoneMatch: true})
	if err != nil && !errors.Is(err, objectstore.ErrPrecondition) {
		return "", fmt.Errorf("writing %s: %w", key, err)
	}
	return f.content(), nil
}

func (s Store) seal(ctx context.Context, key, root string, entries []string) ([]byte, error) {
	if len(entries) == 0 {
		return nil, nil
	}

	var mu sync.Mutex
	values := map[string]json.RawMessage{}
	err := parallel.Each(entries, func(id string) error {
		var value json.RawMessage
		err := s.Vault.Get(ctx, root, id, &value)

		mu.Lock()
		defer mu.Unlock()
		values[id] = value
		return err
	})
	if err != nil {
		return nil, err
	}

	plain, err := json.Marshal(values)
	if err != nil {
		return nil, errors.New("the values of NoEcho parameters can't be encoded") // The encoder's error could quote them.
	}
	return s.Vault.Sealer.Seal(ctx, plain, key)
}

// get reads the file of a version. The error is diag.Diagnostics if the version can't be restored.
func (s Store) get(ctx context.Context, stack addrs.StackRef, v deployed.Version) (*File, error) {
	if !v.Available() {
		return nil, unavailable(stack, v, "its deploy could not store its file")
	}

	key := s.Records.VersionKey(stack, v.File)
	object, err := s.Records.States.Objects().Get(ctx, key)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, unavailable(stack, v, "its file "+key+" is missing")
	}
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", key, err)
	}

	var f File
	err = document.Decode(key, object.Body, &f)
	switch {
	case errors.As(err, new(*format.NewerError)):
		return nil, unavailable(stack, v, err.Error())
	case err != nil || f.Stack.Inherits == nil || f.content() != v.Content:
		return nil, unavailable(stack, v, "its file "+key+" is damaged")
	}

	maps.DeleteFunc(f.Entries, func(id string, r *state.Resource) bool { return restore.ID(r) != id })
	return &f, nil
}

// unseal copies some vault entries of a version into the vault of the deployment root.
func (s Store) unseal(ctx context.Context, stack addrs.StackRef, v deployed.Version, f *File, root string, entries []string) error {
	if len(entries) == 0 {
		return nil
	}
	if s.Vault == nil {
		return secrets.ErrNoVault
	}

	plain, err := s.Vault.Sealer.Open(ctx, f.Sealed, s.Records.VersionKey(stack, v.File))
	if errors.Is(err, secret.ErrSealed) {
		return unavailable(stack, v, "the values of its NoEcho parameters are damaged, or were encrypted with the key of another mode or control plane")
	}

	var values map[string]json.RawMessage
	if err := cmp.Or(err, json.Unmarshal(plain, &values)); err != nil {
		return fmt.Errorf("opening the values of version %s: %w", v.ID(), err)
	}
	return parallel.Each(entries, func(id string) error { return s.Vault.PutAt(ctx, root, id, values[id]) })
}
