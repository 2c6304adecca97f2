// Package bundlecache lets the watch command reuse the bundles of esbuild. The CDK bundles every NodejsFunction in every synthesis, one
// after another.
//
// A bundle is reused only for the same call, and only if everything on the disk that decides its content is unchanged. That is checked at
// the moment of the call, so it also holds for files that are not watched, and for files that the app has just generated. In any doubt,
// esbuild runs. The CDK hashes the output, so even a mistake would not spoil the key of an asset.
package bundlecache

import (
	"errors"
	"io"
	"math"
	"os"
	"sync"
)

// Cache has the bundles of earlier syntheses. The zero value is empty. It is safe for concurrent use, and must be closed.
type Cache struct {
	mu      sync.Mutex
	bundles map[string]*bundle
}

// bundle is the result of one call.
type bundle struct {
	// facts has what the disk was like while esbuild ran.
	facts   map[probe]string
	outputs []output
	// used is true if the bundle was stored or restored since the last sweep.
	used bool
}

// output is a file that esbuild has written.
type output struct {
	path string
	mode os.FileMode
	// content is a temporary file without a name, so it takes no memory and disappears even if Slipway is killed.
	content *os.File
}

// restore writes the outputs of an earlier call, and reports whether esbuild need not run.
func (c *Cache) restore(call call) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	b := c.bundles[call.key]
	if b == nil {
		return false
	}
	now := disk{}
	for p, was := range b.facts {
		if state, _ := now.observe(p); state != was {
			return false
		}
	}

	for _, o := range b.outputs {
		if o.write() != nil {
			return false
		}
	}
	b.used = true
	return true
}

// store keeps the outputs of a call that has succeeded, unless it is in doubt what they depend on.
func (c *Cache) store(call call, meta metafile) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.remove(call.key)
	facts, ok := factsOf(call, meta)
	if !ok || len(meta.Outputs) == 0 {
		return
	}

	if c.bundles == nil {
		c.bundles = map[string]*bundle{}
	}
	b := &bundle{facts: facts, used: true}
	c.bundles[call.key] = b
	for name := range meta.Outputs {
		if b.keep(call.path(name)) != nil {
			c.remove(call.key)
			return
		}
	}
}

// keep adds a copy of a file to the outputs.
func (b *bundle) keep(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}

	content, err := os.CreateTemp("", "slipway-bundle-")
	if err != nil {
		return err
	}
	os.Remove(content.Name())
	b.outputs = append(b.outputs, output{path: path, mode: info.Mode(), content: content})
	_, err = io.Copy(content, file)
	return err
}

func (o output) write() error {
	file, err := os.OpenFile(o.path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, o.mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, io.NewSectionReader(o.content, 0, math.MaxInt64))
	return errors.Join(err, file.Close())
}

func (c *Cache) remove(key string) {
	if b := c.bundles[key]; b != nil {
		for _, o := range b.outputs {
			o.content.Close()
		}
		delete(c.bundles, key)
	}
}

// Sweep discards the bundles that were not used since its last call, so that the cache does not grow with the number of edits.
func (c *Cache) Sweep() {
	c.mu.Lock()
	defer c.mu.Unlock()

	for key, b := range c.bundles {
		if !b.used {
			c.remove(key)
		}
		b.used = false
	}
}

// Close discards all bundles.
func (c *Cache) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()

	for key := range c.bundles {
		c.remove(key)
	}
}
