package workingstate

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// Blank returns an empty working state for a stack whose state is damaged. Saving it replaces the damaged state.
func Blank(ctx context.Context, files stackstate.Files) (*State, error) {
	etag, err := files.ETag(ctx)
	if err != nil {
		return nil, err
	}
	ws := &State{Record: CopyRecord(nil, files.StackRef), StateETag: etag, Masked: map[string]string{}}
	if err := ws.loadSidecar(ctx, files); err != nil {
		return nil, err
	}
	ws.Cleanup = ws.Sidecar.Cleanup
	ws.Inherit(files.Account)
	return ws, nil
}

// WithoutSidecar returns the working state of a stack whose sidecar is damaged. It is only for listing and removing the stack's state,
// because a save would lose what the sidecar has. It has no resources if the state is damaged too.
func WithoutSidecar(ctx context.Context, files stackstate.Files) (*State, error) {
	rec, etag, err := files.Load(ctx)
	if state.IsDamaged(err) || state.IsNotFound(err) {
		etag, err = files.ETag(ctx)
	}
	if err != nil {
		return nil, err
	}

	ws := &State{
		Persisted: rec, Record: CopyRecord(rec, files.StackRef), StateETag: etag, Masked: map[string]string{},
		Sidecar: &state.Sidecar{StackName: files.Name, Region: files.Region},
	}
	ws.SidecarETag, err = files.SidecarETag(ctx)
	return ws, err
}

// Rename moves a resource to an unused logical ID. It also updates the dependencies on the resource, and the digests of its secrets.
func (ws *State) Rename(from, to string) {
	digests := map[string]string{}
	for key, digest := range ws.Masked {
		if path, of := strings.CutPrefix(key, from+"."); of {
			digests[path] = renamed(path, digest, from)
		}
	}
	ws.CarryUnstable(ws, from)
	ws.Record.Resources[to] = ws.Record.Resources[from]
	ws.SetDigests(to, digests)
	ws.CarryStale(ws, from, to)
	ws.remove(from, to)
}

// Forget removes a resource from the state. The resource stays in AWS, so its generated name can't be used again.
func (ws *State) Forget(id string) { ws.remove(id) }

// remove deletes a logical ID from the state. The resources that depended on it then depend on the IDs in instead.
func (ws *State) remove(id string, instead ...string) {
	delete(ws.Record.Resources, id)
	ws.SetDigests(id, nil)
	for other, r := range ws.Record.Resources {
		if at := slices.Index(r.Dependencies, id); at >= 0 {
			same := *r
			same.Dependencies = slices.Concat(r.Dependencies[:at], instead, r.Dependencies[at+1:])
			slices.Sort(same.Dependencies)
			ws.Record.Resources[other] = &same
		}
	}
	if ws.Record.StackInstanceID == "" && !slices.Contains(ws.Sidecar.Retained, id) {
		ws.Sidecar.Retained = append(slices.Clone(ws.Sidecar.Retained), id)
		slices.Sort(ws.Sidecar.Retained)
	}
	ws.Changed = true
}

// digestIDSeparator separates the digest of a renamed resource's property from the logical ID that the digest was computed with.
const digestIDSeparator = " for "

// renamed returns what the sidecar stores for a digest after its resource was renamed. The digests of its properties, and those of the
// properties that read its attributes, include the logical ID. They can't be recomputed without the template, so the old ID is appended.
// The path "@" and plan.SealedValues have encrypted values and no digest.
func renamed(path, digest, from string) string {
	if digest == "" || path == "@" || path == plan.SealedValues || strings.Contains(digest, digestIDSeparator) {
		return digest
	}
	return digest + digestIDSeparator + from
}

// AttributeDigests returns the digests of a resource's secret attributes by path, as they are stored once it has another address.
func (ws *State) AttributeDigests(id string) map[string]string {
	digests := map[string]string{}
	for key, digest := range ws.Masked {
		if path, of := strings.CutPrefix(key, id+"."); of && strings.HasPrefix(path, "@") && path != "@" {
			digests[path] = renamed(path, digest, id)
		}
	}
	return digests
}

// DigestOf splits a value of State.Masked into the digest and the logical ID that it was computed with. That is id, unless the resource was
// renamed.
func DigestOf(id, masked string) (digest, of string) {
	digest, of, _ = strings.Cut(masked, digestIDSeparator)
	return digest, cmp.Or(of, id)
}
