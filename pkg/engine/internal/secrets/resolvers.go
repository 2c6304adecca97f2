package secrets

import (
	"sync"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Resolvers caches a secret.Resolver for each root run and role that the process works on. The zero value is ready to use, and it is safe
// for concurrent use.
type Resolvers struct{ byRun sync.Map }

type resolverKey struct {
	root string
	role acting.Role
}

// of returns the resolver of a run, which reads each secret once. When it adds a resolver it evicts others, but keeps a few because their
// runs may still be active.
//
// Stacks with different roles do not share a resolver, because one role may be allowed to read a secret that the other is not.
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

// Forget drops the cached secrets of a run that has ended.
func (r *Resolvers) Forget(root string) {
	r.byRun.Range(func(key, _ any) bool {
		if key.(resolverKey).root == root {
			r.byRun.Delete(key)
		}
		return true
	})
}
