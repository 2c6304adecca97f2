package state

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// SidecarVersion is the version of sidecar.json that Slipway writes and the highest that it reads.
const SidecarVersion = 1

// Sidecar holds the data about a stack that has no field in state.json. cdkd rewrites state.json from only the fields that it knows, so
// additional fields of Slipway would be lost from that file.
//
// # Binding
//
// Part of a sidecar describes a specific version of the state: a Generation holds the parameters and the template that produced that
// version. The sidecar and the state can't be written together atomically. The sidecar is therefore written first, and holds two
// generations. Next describes the state that is about to be saved, and Previous describes the current state. Each generation contains the
// Digest of its state, and a reader uses the generation that matches the stored state. This makes SaveWithSidecar safe at every crash
// point:
//
//   - Before the sidecar is written, the old sidecar's Next matches the old state.
//   - Between the two writes, the new sidecar's Previous matches the old state. Readers ignore Next, whose state was never saved.
//   - After the state is written, even if the response is lost, the new sidecar's Next matches the new state.
//
// If neither digest matches, another tool has written the state. [Sidecar.For] then returns nil, and the sidecar's information about AWS
// must be verified before use. Each save starts from the generation that [Sidecar.For] returns, so repeated crashes between the two writes
// don't lose the current generation.
//
// The rest of the sidecar does not depend on the state's version. The Cleanup field lists old resources that are to be deleted. After a
// crash between the two writes, Cleanup may already list a resource that the stored state still uses. [Sidecar.Pending] therefore omits
// resources that are still in the state.
//
// Both writes are conditional. If two processes save concurrently, one of them gets ErrModified when it writes the sidecar, and never
// writes the state.
type Sidecar struct {
	Version   int        `json:"version"`
	StackName string     `json:"stackName"`
	Region    string     `json:"region"`
	Next      Generation `json:"next"`
	// Previous has the parameters and template digest that belong to the stack's state as it was before the last save. It is nil if there
	// was no state then, or if this file had no data for that state.
	Previous *Generation `json:"previous,omitempty"`
	// Cleanup lists the replaced and removed resources that still exist in AWS.
	Cleanup []OldHalf `json:"cleanup,omitempty"`
	// Retained lists the logical IDs of resources that were removed from the state but still exist in AWS. A new resource with such a logical
	// ID must not get the same generated name. The field is used only for older stacks, which have no Record.StackInstanceID.
	Retained []string `json:"retained,omitempty"`
	// InUse lists the resources whose deletion a deploy has postponed, because they may still be in use. It maps each logical ID to the
	// resources that had not been seen stable: to their logical IDs, or to their paths if they are in another stack.
	InUse map[string][]string `json:"inUse,omitempty"`
	// Assets lists the assets that the stack uses. It is nil in the sidecar of an earlier release.
	Assets *AssetUse `json:"assets,omitempty"`
	// LastModified is Unix milliseconds.
	LastModified int64                      `json:"lastModified"`
	Extensions   SidecarExtensions          `json:"-"`
	Extra        map[string]json.RawMessage `json:"-"`
}

type plainSidecar Sidecar

func (v Sidecar) MarshalJSON() ([]byte, error) {
	return withExtra(plainSidecar(v), joinExtensions(v.Extensions, v.Extra))
}
func (v *Sidecar) UnmarshalJSON(data []byte) error {
	return intoWithExtensions(data, (*plainSidecar)(v), &v.Extensions, &v.Extra)
}

// Generation holds the data that belongs to one version of a stack's state, such as the parameters and the template that produced it.
type Generation struct {
	// StateDigest is the Digest of the state that this Generation describes.
	StateDigest string `json:"stateDigest"`
	// RunID is the run that saved this version of the state.
	RunID string `json:"runId,omitempty"`
	// Account is the account that the stack was deployed to. It is "" if an earlier release wrote the sidecar.
	Account string `json:"account,omitempty"`
	// Parameters are the values that were used, except those of NoEcho parameters.
	Parameters map[string]string `json:"parameters,omitempty"`
	// NoEcho holds keyed digests (HMAC) of NoEcho values, by parameter name. A digest reveals only whether the value has changed.
	NoEcho map[string]string `json:"noEcho,omitempty"`
	// Masked holds keyed digests (HMAC) of the secrets that the state stores as "***", other than the NoEcho parameters themselves. The map
	// keys have the form "logicalId.path".
	Masked map[string]string `json:"masked,omitempty"`
	// TemplateDigest is the SHA-256, in hex, of the template that was deployed.
	TemplateDigest string `json:"templateDigest,omitempty"`
	// TerminationProtection is the setting of the last deploy, or nil if no deploy has recorded it.
	TerminationProtection *bool                      `json:"terminationProtection,omitempty"`
	Extensions            GenerationExtensions       `json:"-"`
	Extra                 map[string]json.RawMessage `json:"-"`
}

type plainGeneration Generation

func (v Generation) MarshalJSON() ([]byte, error) {
	return withExtra(plainGeneration(v), joinExtensions(v.Extensions, v.Extra))
}
func (v *Generation) UnmarshalJSON(data []byte) error {
	return intoWithExtensions(data, (*plainGeneration)(v), &v.Extensions, &v.Extra)
}

// OldHalf is a superseded resource, such as the old resource of a replacement, that has not been deleted yet.
type OldHalf struct {
	LogicalID string `json:"logicalId"`
	// Resource is the old resource's last entry in the state.
	Resource *Resource `json:"resource"`
	// Remnant is true if the resource was left behind by a failed create. The stack never used it, and it may block the next attempt to
	// create the resource.
	Remnant bool `json:"remnant,omitempty"`
	// Retained is true if the resource is never deleted. The stack only tracks it until no other stack uses it any more.
	Retained bool `json:"retained,omitempty"`
	// RunID is the run that superseded the resource.
	RunID string `json:"runId,omitempty"`
	// Since is the time from which the resource has been waiting to be deleted, in Unix milliseconds.
	Since int64                      `json:"since,omitempty"`
	Extra map[string]json.RawMessage `json:"-"`
}

type plainOldHalf OldHalf

func (v OldHalf) MarshalJSON() ([]byte, error) { return withExtra(plainOldHalf(v), v.Extra) }
func (v *OldHalf) UnmarshalJSON(data []byte) error {
	return intoWithExtra(data, (*plainOldHalf)(v), &v.Extra)
}

// For returns the parameters, template digest and related data that belong to one version of the stack's state. That version is identified
// by its digest. For returns nil if the sidecar has no data for it, which means that another tool wrote the state.
func (c *Sidecar) For(digest string) *Generation {
	switch {
	case c == nil || digest == "":
		return nil
	case c.Next.StateDigest == digest:
		return &c.Next
	case c.Previous != nil && c.Previous.StateDigest == digest:
		return c.Previous
	}
	return nil
}

// Pending returns the old resources that are waiting to be deleted, such as those that were replaced. It takes them from the Cleanup field,
// but omits any that the stack's state, rec, still uses. rec may be nil.
func (c *Sidecar) Pending(rec *Record) []OldHalf {
	if c == nil {
		return nil
	}
	var out []OldHalf
	for _, h := range c.Cleanup {
		if rec != nil && h.Resource != nil {
			if now := rec.Resources[h.LogicalID]; now != nil &&
				now.PhysicalID == h.Resource.PhysicalID && now.ResourceType == h.Resource.ResourceType {
				continue
			}
		}
		out = append(out, h)
	}
	return out
}

// LoadSidecar returns a stack's sidecar and its ETag, or ErrNotFound.
func (s *Store) LoadSidecar(ctx context.Context, stack, region string) (*Sidecar, string, error) {
	obj, err := s.Objects.Get(ctx, s.SidecarKey(stack, region))
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, "", fmt.Errorf("sidecar of stack %s in %s: %w", stack, partition.Region(region), ErrNotFound)
	}
	if err != nil {
		return nil, "", fmt.Errorf("reading the sidecar of stack %s in %s: %w", stack, partition.Region(region), err)
	}
	c, err := DecodeSidecar(obj.Body, stack)
	if err != nil {
		err = atKey(err, s.SidecarKey(stack, region), "If there is none, delete the object, and give the next deploy all of its parameters.")
		return nil, "", fmt.Errorf("reading the sidecar of stack %s in %s: %w", stack, partition.Region(region), err)
	}
	return c, obj.ETag, nil
}

// DamagedExtension returns the *DamagedError for an optional key of a stack's sidecar whose reader can't do without its value. afterwards
// says what to do once the key has been removed.
func (s *Store) DamagedExtension(stack, region, key, afterwards string) error {
	damaged := damagedFile("sidecar", stack, fmt.Errorf("the value of its key %s is not valid", key))
	return atKey(damaged, s.SidecarKey(stack, region), "If there is none, remove that key from the object. "+afterwards)
}

// SidecarETag returns the ETag of a stack's sidecar without decoding it, so that a damaged one can be deleted.
func (s *Store) SidecarETag(ctx context.Context, stack, region string) (string, error) {
	obj, err := s.Objects.Get(ctx, s.SidecarKey(stack, region))
	if err != nil {
		return "", fmt.Errorf("reading the sidecar of stack %s in %s: %w", stack, partition.Region(region), err)
	}
	return obj.ETag, nil
}

// DecodeSidecar reads the body of a stack's sidecar. The error is a *DamagedError or a *VersionError.
func DecodeSidecar(data []byte, stack string) (*Sidecar, error) {
	c := &Sidecar{}
	if err := versioned(data, c, &c.Version, "sidecar", stack, "version"); err != nil {
		return nil, err
	}
	return c, nil
}

// SaveSidecar writes only the sidecar. It is for changes that don't affect the state, such as the deletion of a replaced resource. The
// etag argument and the errors have the same meaning as in Store.Save.
func (s *Store) SaveSidecar(ctx context.Context, c *Sidecar, etag string) (string, error) {
	c.Version = SidecarVersion
	c.LastModified = s.now().UnixMilli()
	c.Region = partition.Region(c.Region)
	if c.StackName == "" || c.Region == "" {
		return "", errors.New("saving a sidecar: it names no stack or no region")
	}
	body, err := pretty(c)
	if err != nil {
		return "", fmt.Errorf("encoding the sidecar of stack %s: %w", c.StackName, err)
	}
	newETag, err := s.put(ctx, s.SidecarKey(c.StackName, c.Region), body, etag, func(stands []byte) bool {
		other := &Sidecar{}
		if versioned(stands, other, &other.Version, "sidecar", c.StackName, "version") != nil {
			return false
		}
		other.LastModified = c.LastModified
		a, err := pretty(other)
		return err == nil && string(a) == string(body)
	})
	if err != nil {
		return "", fmt.Errorf("saving the sidecar of stack %s in %s: %w", c.StackName, c.Region, err)
	}
	return newETag, nil
}

// DeleteSidecar removes the sidecar, and succeeds if there is none. It returns ErrModified if the ETag does not match. Call it after
// deleting the state.
func (s *Store) DeleteSidecar(ctx context.Context, stack, region, etag string) error {
	if err := s.remove(ctx, s.SidecarKey(stack, region), etag); err != nil {
		return fmt.Errorf("deleting the sidecar of stack %s in %s: %w", stack, partition.Region(region), err)
	}
	return nil
}

// Save is the input of SaveWithSidecar.
type Save struct {
	// Record is the new state.
	Record *Record
	// StateETag is the ETag of the current state, or "" if there is none.
	StateETag string
	// Was is the Digest of the current state, or "" if there is none.
	Was string
	// Sidecar is the stack's metadata file as the caller loaded it, or nil. The caller must already have updated its Cleanup field, the
	// list of old resources to delete.
	Sidecar *Sidecar
	// SidecarETag is the ETag with which the sidecar was loaded.
	SidecarETag string
	// Next has the parameters, template digest and related data that belong to the new state. SaveWithSidecar sets its StateDigest.
	Next Generation
}

// Saved describes the stored files after SaveWithSidecar.
type Saved struct {
	StateETag   string
	SidecarETag string
	Sidecar     *Sidecar
	// Digest is the digest of the stored state. Use it for the field Save.Was in the next save.
	Digest string
	// Stood is true if the state did not have to be written, because the same content was already stored. It may have been stored by
	// another process, or by an earlier attempt whose response was lost.
	Stood bool
}

// SaveWithSidecar saves the sidecar and then the state, an order that is safe at every crash point (see Sidecar). After an error, Saved
// describes what is known to be stored, which may be the new sidecar with the old state. The call is idempotent.
func (s *Store) SaveWithSidecar(ctx context.Context, save Save) (Saved, error) {
	saved := Saved{StateETag: save.StateETag, SidecarETag: save.SidecarETag, Sidecar: save.Sidecar, Digest: save.Was}
	rec := save.Record
	rec.Region = partition.Region(rec.Region)
	rec.Conversion = Conversion{}
	digest, err := Digest(rec)
	if err != nil {
		return saved, err
	}
	c := &Sidecar{}
	if save.Sidecar != nil {
		same := *save.Sidecar
		c = &same
	}
	c.StackName = rec.StackName
	c.Region = rec.Region
	if save.Was != digest {
		var previous *Generation
		if g := c.For(save.Was); g != nil {
			same := *g
			previous = &same
		}
		c.Previous = previous
	}
	c.Next = save.Next
	c.Next.StateDigest = digest
	if c.Assets != nil {
		assets := *c.Assets
		assets.StateDigests = []string{digest}
		if save.Was != digest && c.Assets.Describes(save.Was) {
			assets.StateDigests = append(assets.StateDigests, save.Was)
		}
		c.Assets = &assets
	}
	sidecarETag, err := s.SaveSidecar(ctx, c, save.SidecarETag)
	if err != nil {
		return saved, err
	}
	saved.Sidecar = c
	saved.SidecarETag = sidecarETag
	stateETag, stood, err := s.save(ctx, rec, save.StateETag)
	if err != nil {
		return saved, err
	}
	saved.StateETag = stateETag
	saved.Digest = digest
	saved.Stood = stood
	return saved, nil
}
