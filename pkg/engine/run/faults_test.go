package run_test

import (
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

var errBroken = errors.New("the connection broke")

// faults stands between the engine and its stores, counts their calls and breaks one of them.
type faults struct {
	mu sync.Mutex
	// n counts calls; names tells what they were.
	n     int
	names []string
	// breaks is the number of the call that breaks, 0 for none; after: it has taken effect first, and its answer
	// is lost. dies: so does everything until revive: the process is gone.
	breaks int
	// on breaks the next call whose name contains it.
	on          string
	after, dies bool
	dead        bool
	// struck: the call has broken.
	struck bool
	// before runs ahead of a call whose name contains the key: what others do meanwhile. It runs once.
	before map[string]func()
	// onCall runs ahead of every call, with its number.
	onCall func(n int)
}

func (f *faults) around(name string, do func() error) error {
	f.mu.Lock()
	if f.dead {
		f.mu.Unlock()
		return errBroken
	}
	f.n++
	f.names = append(f.names, name)
	broken := f.n == f.breaks
	if f.on != "" && strings.Contains(name, f.on) {
		f.on, broken = "", true
	}
	var then func()
	if n, fn := f.n, f.onCall; fn != nil {
		then = func() { fn(n) }
	}
	for part, fn := range f.before {
		if strings.Contains(name, part) {
			then = fn
			delete(f.before, part)
			break
		}
	}
	f.mu.Unlock()
	if then != nil {
		then()
	}
	if broken && !f.after {
		f.kill()
		return errBroken
	}
	err := do()
	if broken {
		f.kill()
		return errBroken
	}
	return err
}

// strike breaks a call, by its number.
func (f *faults) strike(b breakage) { f.breaks, f.after, f.dies = b.call, b.after, b.dies }

func (f *faults) kill() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.dead, f.struck = f.dies, true
}

// revive: the next call is made by another process.
func (f *faults) revive() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.dead = false
}

// killAt: the process dies at the next call whose name contains part, before it takes effect or after.
func (f *faults) killAt(part string, after bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.on, f.after, f.dies = part, after, true
}

// meanwhile makes fn run once, ahead of the next call whose name contains part.
func (f *faults) meanwhile(part string, fn func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.before == nil {
		f.before = map[string]func(){}
	}
	f.before[part] = fn
}

// call is around for a call of a store.
func (f *faults) call(c intercept.Call, do func() error) error {
	return f.around(strings.Join(strings.Fields(c.Name+" "+c.Of+" "+c.Run), " "), do)
}

// sampled is the distance between the calls that fail in a short test.
const sampled = 31

// stride is the distance between the points of a run that a sweep tries. A short or sampled sweep takes every fifth.
func stride(t testing.TB) int {
	if testing.Short() || sample.Count(t, 2) < 2 {
		return 5
	}
	return 1
}
