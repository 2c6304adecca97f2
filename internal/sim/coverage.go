package sim

import (
	"runtime"
	"slices"
	"strings"
	"sync"
)

// Coverage counts how many times simulations reached each call site of a store or provider, and how many faults they injected there. A
// call site is identified by the called method and the calling function.
type Coverage struct {
	mu    sync.Mutex
	ids   map[string]int
	byPC  map[uintptr]int
	names []string
	hits  []int
	fails []int
}

// NewCoverage returns an empty Coverage. Several simulations may use it concurrently.
func NewCoverage() *Coverage {
	return &Coverage{ids: map[string]int{}, byPC: map[uintptr]int{}}
}

// Site is a place in the code under test that calls a store or a provider. Hits counts its calls, and Faults the faults injected into them.
type Site struct {
	Name         string
	Hits, Faults int
}

// Sites lists the call sites by name.
func (c *Coverage) Sites() []Site {
	c.mu.Lock()
	defer c.mu.Unlock()
	var out []Site
	for name, id := range c.ids {
		out = append(out, Site{name, c.hits[id], c.fails[id]})
	}
	return out
}

// site returns the ID of the place in the code under test that has just called the given store or provider method. It searches the current
// goroutine's stack trace, and returns -1 if it finds none.
func (c *Coverage) site(method string) int {
	// Unwind only a few stack frames at first, which is enough to find most callers. A deeper trace would cost more than the simulated call
	// itself.
	for skip, depth := 4, 4; depth <= 8; skip, depth = skip+depth, depth*2 {
		var pcs [8]uintptr
		n := runtime.Callers(skip, pcs[:depth])
		if id, ok := c.among(pcs[:n], method); ok {
			return id
		}
	}
	return -1
}

// among returns the ID of the call site from which a store or provider was called. That is the first of the given stack frames that is in
// the code under test.
func (c *Coverage) among(frames []uintptr, method string) (int, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, pc := range frames {
		if id, ok := c.byPC[pc]; ok {
			if id >= 0 {
				return id, true
			}
			continue
		}
		frame, _ := runtime.CallersFrames([]uintptr{pc}).Next()
		name, ours := callerOf(frame.Function)
		if !ours {
			c.byPC[pc] = -1
			continue
		}
		if strings.HasPrefix(name, "engine/") {
			// Count all providers under one name, because the engine calls them through the same interface.
			method = strings.Replace(strings.Replace(method, "direct.", "provider.", 1), "custom.", "provider.", 1)
		}
		key := method + " <- " + name
		id, ok := c.ids[key]
		if !ok {
			id = len(c.names)
			c.ids[key] = id
			c.names = append(c.names, key)
			c.hits = append(c.hits, 0)
			c.fails = append(c.fails, 0)
		}
		c.byPC[pc] = id
		return id, true
	}
	return 0, false
}

// forwarders lists the beginnings of the names of functions that only pass a call on. Their callers are the call sites.
var forwarders = []string{"lib/", "store/objectstore.", "resource/provider.Named", "state.(*Store).put"}

// callerOf shortens the full name of a Go function from a stack trace. It returns false if the function is not part of the code under test,
// or only forwards a call.
func callerOf(function string) (string, bool) {
	_, name, ok := strings.Cut(function, "/slipway/pkg/")
	if !ok || slices.ContainsFunc(forwarders, func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
		return "", false
	}
	return strings.NewReplacer("[...]", "", "(*", "", ")", "").Replace(name), true
}

func (c *Coverage) hit(g *gate, fault Fault) {
	if g.site < 0 || g.idle {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hits[g.site]++
	if fault != None {
		c.fails[g.site]++
	}
}
