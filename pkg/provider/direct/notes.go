package direct

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/provider"
)

// ErrWait is what any step but Read answers to be called again after a pause, until the deadline. Its notes are stored before that.
var ErrWait = errors.New("the step has to wait")

// Note keeps a text for the later steps of this attempt. It is stored with the next wait, so it holds no secret, and a crash before
// that loses it.
func (c *Call[C]) Note(key, text string) {
	if c.pos.Notes == nil {
		c.pos.Notes = map[string]string{}
	}
	c.pos.Notes[key] = text
}

// Noted is what Note has kept, "" for nothing.
func (c *Call[C]) Noted(key string) string { return c.pos.Notes[key] }

// Since is the time since it was first asked for under a key. An empty Note starts it anew.
func (c *Call[C]) Since(key string) time.Duration {
	first, err := time.Parse(time.RFC3339Nano, c.Noted(key))
	if err != nil {
		c.Note(key, c.now.Format(time.RFC3339Nano))
		return 0
	}
	return c.now.Sub(first)
}

// Prolong lets the deadline count from now: for work whose length the template chooses.
func (c *Call[C]) Prolong() { c.pos.Begun = c.now }

// Creating reports whether the step is part of a create.
func (c *Call[C]) Creating() bool { return c.pos.Operation == opCreate }

// AttemptToken is Token as 32 hex digits, which every service takes. Unlike Mark it is another one in the next attempt, which must not
// be answered with what a failed one has made and removed.
func (c *Call[C]) AttemptToken() *string {
	sum := sha256.Sum256([]byte(c.Token))
	return new(hex.EncodeToString(sum[:16]))
}

// Broken is the error of a resource that will not come any further, with the reasons that its service gives.
func Broken(what string, reasons ...*string) error {
	parts := []string{what}
	for _, r := range reasons {
		if r != nil && *r != "" {
			parts = append(parts, *r)
		}
	}
	return &provider.Error{Kind: provider.KindTimeout, Code: "NotStabilized", Message: strings.Join(parts, ": ")}
}
