package memory

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Versioned adds versioning to a store. It records a version for every write that goes through this wrapper.
type Versioned struct {
	objectstore.Store
	// Now is the clock from which each new version gets its timestamp.
	Now func() time.Time

	mu       sync.Mutex
	versions map[string][]version // versions holds the versions of each object key, oldest first.
	written  map[string]int       // written counts them, including the deleted ones.
}

type version struct {
	objectstore.Version
	body []byte
}

// Put implements objectstore.Store.
func (m *Versioned) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	etag, err := m.Store.Put(ctx, key, body, cond)
	if err == nil {
		m.addVersion(key, slices.Clone(body), false)
	}
	return etag, err
}

// Delete implements objectstore.Store.
func (m *Versioned) Delete(ctx context.Context, key string, cond objectstore.Condition) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	err := m.Store.Delete(ctx, key, cond)
	if err == nil {
		m.addVersion(key, nil, true)
	}
	return err
}

// addVersion adds a version. The versions of each key have the IDs v1, v2 and so on.
func (m *Versioned) addVersion(key string, body []byte, deleted bool) {
	if m.versions == nil {
		m.versions = map[string][]version{}
		m.written = map[string]int{}
	}
	m.written[key]++
	id := "v" + strconv.Itoa(m.written[key])
	m.versions[key] = append(m.versions[key], version{objectstore.Version{ID: id, LastModified: m.Now().Truncate(time.Second), Deleted: deleted}, body})
}

// Versioning implements objectstore.Store.
func (m *Versioned) Versioning() objectstore.Versioned { return m }

// Versions implements objectstore.Versioned.
func (m *Versioned) Versions(ctx context.Context, key string) ([]objectstore.Version, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var all []objectstore.Version
	for _, v := range slices.Backward(m.versions[key]) {
		all = append(all, v.Version)
	}
	return all, ctx.Err()
}

// GetVersion implements objectstore.Versioned.
func (m *Versioned) GetVersion(ctx context.Context, key, id string) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, v := range m.versions[key] {
		if v.ID == id && !v.Deleted {
			return slices.Clone(v.body), ctx.Err()
		}
	}
	return nil, objectstore.ErrNotFound
}

// DeletedKeys implements objectstore.Versioned.
func (m *Versioned) DeletedKeys(ctx context.Context, prefix string) ([]string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	var keys []string
	for key, all := range m.versions {
		hasBody := slices.ContainsFunc(all, func(v version) bool { return !v.Deleted })
		if strings.HasPrefix(key, prefix) && hasBody && all[len(all)-1].Deleted {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys, ctx.Err()
}

// DeleteVersion implements objectstore.Versioned. Unlike S3, it never changes the current object.
func (m *Versioned) DeleteVersion(ctx context.Context, key, id string) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	if all, ok := m.versions[key]; ok {
		m.versions[key] = slices.DeleteFunc(all, func(v version) bool { return v.ID == id })
	}
	return ctx.Err()
}
