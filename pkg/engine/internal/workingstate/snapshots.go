package workingstate

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// A deployment of API Gateway is a snapshot of its API's routes. Before a deploy changes routes, the sidecar of their stack records which
// routes the present deployments have. Nothing has to clear that record: it stops to matter when a rollback restores the routes, or when
// the API gets a new deployment, in whichever stack.

// APISnapshots returns what the sidecar records about the deployments of each API, by the API's ID. It refuses a damaged value, because a
// deploy would then succeed while a stage serves outdated routes.
func (ws *State) APISnapshots(files stackstate.Files) (map[string]state.APISnapshot, error) {
	snapshots, err := ws.Sidecar.Extensions.APISnapshots.Read()
	if err != nil {
		return nil, files.DamagedExtension("apiSnapshots", "If the stack has routes of API Gateway, then deploy with --recreate for their API's deployment.")
	}
	return snapshots, nil
}

// NoteAPISnapshot records what the deployments of an API serve. The next save stores it.
func (ws *State) NoteAPISnapshot(api string, snapshot state.APISnapshot) {
	stored := &ws.Sidecar.Extensions.APISnapshots
	before := *stored
	stored.Set(collections.Merge(stored.Get(), map[string]state.APISnapshot{api: snapshot}))
	ws.CleanupChanged = ws.CleanupChanged || *stored != before
}

// RouteDigests returns a digest of the routes that a state has of each API, by the API's ID. masked has the digests of the state's
// secrets. Logical IDs don't count, so a rename keeps the digest. rec may be nil.
func RouteDigests(rec *state.Record, masked map[string]string) (map[string]string, error) {
	if rec == nil {
		return map[string]string{}, nil
	}

	hidden := map[string][]string{}
	for key, digest := range masked {
		id, path, _ := strings.Cut(key, ".")
		hidden[id] = append(hidden[id], path+"="+digest)
	}

	routes := map[string][]string{}
	for id, r := range rec.Resources {
		api, _ := resourcetype.APIOf(r.ResourceType)
		apiID, _ := r.Properties[api.IDProperty].(string)
		served := r.Properties
		if r.ResourceType == api.Type {
			apiID = r.PhysicalID
			served = collections.Merge(r.Properties)
			maps.DeleteFunc(served, func(name string, _ any) bool { return !api.Serves(name) })
		} else if !slices.Contains(api.Routing, r.ResourceType) {
			continue
		}

		text, err := format.Marshal([]any{r.ResourceType, served, collections.SortUnique(hidden[id])})
		if err != nil {
			return nil, fmt.Errorf("encoding the properties of %s: %w", id, err)
		}
		routes[apiID] = append(routes[apiID], string(text))
	}

	digests := map[string]string{}
	for apiID, texts := range routes {
		sum := sha256.Sum256([]byte(strings.Join(collections.SortUnique(texts), "\n")))
		digests[apiID] = hex.EncodeToString(sum[:])
	}
	return digests, nil
}
