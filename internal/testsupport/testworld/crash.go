package testworld

import (
	"errors"
	"sync"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
)

// Crash simulates the death of a process just after one of its writes. That write takes effect but returns an error. All later calls also
// return an error.
type Crash struct {
	// After is the number of writes after which the process dies. If it is 0, the process never dies.
	After int
	// Writes counts the writes that were made.
	Writes int
	// Dead is true after the crash. A test resets it to false to simulate a new process.
	Dead bool

	mu sync.Mutex
}

var errDead = errors.New("the process is dead")

// Intercept can be assigned to World.Intercept. It runs one call at a time.
func (c *Crash) Intercept(call intercept.Call, do func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.Dead {
		return errDead
	}
	err := do()
	if call.Writes {
		c.Writes++
		c.Dead = c.Writes == c.After
	}
	if c.Dead {
		return errDead
	}
	return err
}
