package sdk

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// ErrWait is returned by a step that must be called again after a pause. The calls continue until the operation's deadline. Values saved
// with Call.Note are persisted before the pause. Read must not return ErrWait.
var ErrWait = errors.New("the step has to wait")

// Note saves a string under a key, so that later calls in the same attempt of the operation can read it with Noted. The string is stored
// with the operation's progress the next time the operation waits, so it must not be secret. It is lost if the process crashes before that
// wait.
func (c *Call[C]) Note(key, text string) {
	if c.pos.Notes == nil {
		c.pos.Notes = map[string]string{}
	}
	c.pos.Notes[key] = text
}

// Noted returns the string that Note saved, or "".
func (c *Call[C]) Noted(key string) string { return c.pos.Notes[key] }

// Since returns the time elapsed since the first call of this method with the same key. Note(key, "") restarts the timer.
func (c *Call[C]) Since(key string) time.Duration {
	first, err := time.Parse(time.RFC3339Nano, c.Noted(key))
	if err != nil {
		c.Note(key, c.now.Format(time.RFC3339Nano))
		return 0
	}
	return c.now.Sub(first)
}

// Prolong restarts the timer for the operation's deadline. It is for work that has no fixed duration, such as a rolling update.
func (c *Call[C]) Prolong() {
	c.pos.Begun = c.now
	c.pos.prolonged = true
}

// Creating reports whether the current operation is a create, or is making the writes that a create has missed.
func (c *Call[C]) Creating() bool { return c.pos.Operation == opCreate || c.pos.Phase == phaseSetup }

// AttemptToken returns an idempotency token for a create call. It is a hash of c.Token in 32 hex digits, a format that every service
// accepts. Each attempt of an operation gets a different token. With the same token, the service could return a resource that a failed
// attempt had created and then deleted.
func (c *Call[C]) AttemptToken() *string {
	sum := sha256.Sum256([]byte(c.Token))
	return new(hex.EncodeToString(sum[:16]))
}

// Broken returns the error for a resource that will never stabilize, with the service's reasons.
func Broken(what string, reasons ...*string) error {
	parts := []string{what}
	for _, r := range reasons {
		if r != nil && *r != "" {
			parts = append(parts, *r)
		}
	}
	return &provider.Error{Kind: provider.KindTimeout, Code: "NotStabilized", Message: strings.Join(parts, ": ")}
}

const warningNote = "warning"

// Warn sets the warning that a create or update ends with. It must not be secret.
func (c *Call[C]) Warn(text string) { c.Note(warningNote, text) }

const codeNote = "writtenCode"

// WroteCode reports the digest of the code that a create or update has given a function. It must come from the response to that write,
// because a read may still return the previous one.
func (c *Call[C]) WroteCode(digest string) { c.Note(codeNote, digest) }

// NotInForce reports a write that the create or update has left out. The operation goes on, and the deploy ends as PARTIAL.
func (c *Call[C]) NotInForce(missed provider.NotInForce) {
	c.pos.NotInForce = c.pos.NotInForce.And(&missed)
}

// Waiting says what the operation waits for if the current step ends in a wait. See provider.Progress.Waiting.
func (c *Call[C]) Waiting(sentence string) { c.pos.waiting = sentence }

// Failing reports that the resource is failing, and not only slow. It does not end a wait. See provider.Snapshot.Failing.
func (c *Call[C]) Failing() { c.pos.failing = true }
