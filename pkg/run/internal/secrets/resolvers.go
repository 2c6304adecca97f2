package secrets

import (
	"sync"

	"github.com/slipway-cdk/slipway/pkg/run/acting"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// Resolvers are the secret.Resolver of each root run that a process works on. The zero value is ready.
type Resolvers struct{ byRun sync.Map }

type resolverKey struct {
	root string
	role acting.Role
}

// of is the resolver of a run, which asks for each secret once. A process that has come to another run forgets
// the ones before, all but a few that may go on beside it.
//
// Stacks of different roles do not share one: what the one role may read, the other may not.
func (r *Resolvers) of(source secret.Source, root string, role *acting.Role) *secret.Resolver {
	key := resolverKey{root: root}
	if role != nil {
		key.role = *role
	}
	found, known := r.byRun.LoadOrStore(key, &secret.Resolver{Source: source})
	if !known {
		kept := 0
		r.byRun.Range(func(other, _ any) bool {
			if kept++; kept > 8 && other != key {
				r.byRun.Delete(other)
			}
			return true
		})
	}
	return found.(*secret.Resolver)
}

// Forget lets go of the secrets of a run that has ended.
func (r *Resolvers) Forget(root string) {
	r.byRun.Range(func(key, _ any) bool {
		if key.(resolverKey).root == root {
			r.byRun.Delete(key)
		}
		return true
	})
}
