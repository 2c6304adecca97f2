package versions

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Each version has an archive of its manifests and templates. With --local and --direct, a second archive also contains the asset sources.
// An archive is a compressed tar file. It is stored in parts, because the object store accepts only whole objects. Each part is encrypted,
// because a template can contain the default value of a NoEcho parameter; see store_plain.go for the only exception. The version's Manifest
// is written last, so a version without a Manifest is incomplete.

// StorePrefix is the S3 key prefix under which the cloud assemblies and parameters of all rollouts are stored.
var StorePrefix = layout.KeptFolder.Prefix()

// ErrAbsent means that the cloud assembly that a rollout deployed is not stored. Either release 0.2.0 started the rollout and never stored
// the assembly, or it has since been deleted.
var ErrAbsent = errors.New("its assembly is not in the state bucket")

// Store stores the cloud assembly and the parameter values that each rollout deploys (a version). All its writes are idempotent.
type Store struct {
	Objects objectstore.Store
	Sealer  secret.Sealer
}

// StoreOf returns a Store that uses the engine's object store and encryption key.
func StoreOf(e *run.Engine) Store { return Store{Objects: e.Objects, Sealer: e.Vault.Sealer} }

// Manifest describes the stored archives of one rollout's cloud assembly. Each archive is split into parts, and the manifest records how
// many.
type Manifest struct {
	Documents int `json:"documents"`
	// Whole is the number of parts of the archive that has the whole cloud assembly, including asset sources. It is 0 if there is no such
	// archive. A control plane never stores one: it needs old assemblies only for reverts, whose assets are already published.
	Whole int `json:"whole,omitempty"`
	// Plain is true if the archive is stored unencrypted. That happens only if access to the encryption key was denied and no template
	// mentions NoEcho (see mayStorePlain).
	Plain bool `json:"plain,omitempty"`
}

func manifestKey(id string) string   { return layout.KeptManifest.Key(id) }
func parametersKey(id string) string { return layout.KeptParameters.Key(id) }

func partKey(id, archive string, n int) string {
	return layout.KeptPart.Key(id, archive, fmt.Sprintf("%05d", n))
}

// PutAssembly stores the manifests and templates of an assembly. The last argument is an optional file system with the complete assembly,
// including the asset sources. If it is not nil, all its files are stored too.
func (s Store) PutAssembly(ctx context.Context, id string, asm *assembly.Assembly, whole fs.FS) error {
	var m Manifest
	var body []byte
	documents := func(w *tar.Writer) error { return addDocuments(w, asm) }
	err := s.putArchive(ctx, id, "documents", &m.Documents, documents)
	if mayStorePlain(err, asm, whole) {
		m = Manifest{Plain: true}
		s.Sealer = unencrypted{}
		err = s.putArchive(ctx, id, "documents", &m.Documents, documents)
	}
	if err == nil && whole != nil {
		err = s.putArchive(ctx, id, "whole", &m.Whole, func(w *tar.Writer) error { return w.AddFS(whole) })
	}
	if err == nil {
		body, err = spec.Documents.Encode(m)
	}
	if err == nil {
		_, err = s.Objects.Put(ctx, manifestKey(id), body, objectstore.Condition{IfNoneMatch: true})
	}
	if err != nil && !errors.Is(err, objectstore.ErrPrecondition) {
		return fmt.Errorf("storing the assembly of rollout %s: %w", id, err)
	}
	return nil
}

func (s Store) putArchive(ctx context.Context, id, archive string, parts *int, add func(*tar.Writer) error) error {
	return pack(add, func(part []byte) error {
		*parts++
		return s.putSealed(ctx, partKey(id, archive, *parts), part)
	})
}

// putSealed encrypts and stores an object. It never overwrites an existing object, so a rollout that reuses an ID can't replace the
// version stored under that ID.
func (s Store) putSealed(ctx context.Context, key string, plain []byte) error {
	sealed, err := s.Sealer.Seal(ctx, plain, key)
	if err == nil {
		_, err = s.Objects.Put(ctx, key, sealed, objectstore.Condition{IfNoneMatch: true})
	}
	if errors.Is(err, objectstore.ErrPrecondition) {
		return nil
	}
	return err
}

// Manifest returns the manifest of a version, or ErrAbsent.
func (s Store) Manifest(ctx context.Context, id string) (m Manifest, err error) {
	obj, err := s.Objects.Get(ctx, manifestKey(id))
	if errors.Is(err, objectstore.ErrNotFound) {
		return m, ErrAbsent
	}
	if err != nil {
		return m, fmt.Errorf("reading %s: %w", manifestKey(id), err)
	}
	err = spec.Documents.Decode(obj.Key, obj.Body, &m)
	return m, err
}

// Extract writes the assembly of a version into an empty directory. If assets is true and the asset sources are stored, Extract writes
// them too and returns true. The error wraps ErrAbsent if the version is not stored.
func (s Store) Extract(ctx context.Context, id, dir string, assets bool) (whole bool, err error) {
	m, err := s.Manifest(ctx, id)
	if err != nil {
		return false, err
	}
	if m.Plain {
		s.Sealer = unencrypted{}
	}
	archive := "documents"
	parts := m.Documents
	n := 0
	if whole = assets && m.Whole > 0; whole {
		archive = "whole"
		parts = m.Whole
	}
	err = unpack(dir, func() ([]byte, error) {
		if n++; n > parts {
			return nil, io.EOF
		}
		obj, err := s.Objects.Get(ctx, partKey(id, archive, n))
		if err != nil {
			return nil, err
		}
		return s.Sealer.Open(ctx, obj.Body, obj.Key)
	})
	if err != nil {
		return false, fmt.Errorf("reading the assembly of rollout %s: %w", id, err)
	}
	return whole, nil
}

// PutParameters stores the parameter values of a version, if it has any.
func (s Store) PutParameters(ctx context.Context, id string, secrets spec.Secrets) error {
	sealed, err := spec.Secrets{Parameters: secrets.Parameters}.Seal(ctx, s.Sealer, parametersKey(id))
	if err == nil && sealed != nil {
		_, err = s.Objects.Put(ctx, parametersKey(id), sealed, objectstore.Condition{IfNoneMatch: true})
	}
	if err != nil && !errors.Is(err, objectstore.ErrPrecondition) {
		return fmt.Errorf("storing the parameters of rollout %s: %w", id, err)
	}
	return nil
}

// Parameters returns the parameter values that PutParameters stored for a version.
func (s Store) Parameters(ctx context.Context, id string) (spec.Secrets, error) {
	obj, err := s.Objects.Get(ctx, parametersKey(id))
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return spec.Secrets{}, fmt.Errorf("reading the parameters of rollout %s: %w", id, err)
	}
	return spec.Unseal(ctx, s.Sealer, obj.Body, parametersKey(id))
}

// StoredBefore returns the sorted IDs of the versions for which any object was stored before the given time.
func (s Store) StoredBefore(ctx context.Context, before time.Time) (ids []string, err error) {
	infos, err := s.Objects.List(ctx, StorePrefix, objectstore.Bounds{})
	for _, info := range infos {
		if info.LastModified.Before(before) {
			id, _, _ := strings.Cut(strings.TrimPrefix(info.Key, StorePrefix), "/")
			ids = append(ids, id)
		}
	}
	return slices.Compact(ids), err
}

// Delete deletes the stored cloud assembly and parameters of one rollout. It deletes the manifest first, because that marks the version as
// not stored. Nobody can then deploy the assembly after its parameters are gone.
func (s Store) Delete(ctx context.Context, id string) error {
	if err := s.Objects.Delete(ctx, manifestKey(id), objectstore.Condition{}); err != nil {
		return err
	}
	infos, err := s.Objects.List(ctx, layout.KeptFolder.Key(id), objectstore.Bounds{})
	for _, info := range infos {
		err = errors.Join(err, s.Objects.Delete(ctx, info.Key, objectstore.Condition{}))
	}
	return err
}
