package clitest

import (
	"strings"
	"sync"
	"testing"
)

// Printed is the text that a command wrote to standard output or standard error.
type Printed struct {
	testing.TB
	Text string
}

// Output returns a text to check.
func Output(t testing.TB, text string) Printed { return Printed{t, text} }

// Has checks that the text contains each of the parts.
func (p Printed) Has(parts ...string) Printed {
	p.Helper()
	for _, part := range parts {
		if !strings.Contains(p.Text, part) {
			p.Errorf("%q is missing:\n%s", part, p.Text)
		}
	}
	return p
}

// Lacks checks that the text contains none of the parts.
func (p Printed) Lacks(parts ...string) Printed {
	p.Helper()
	for _, part := range parts {
		if strings.Contains(p.Text, part) {
			p.Errorf("%q is there:\n%s", part, p.Text)
		}
	}
	return p
}

// StopAt collects a command's output, and stops the command when the output contains a given string.
type StopAt struct {
	mu   sync.Mutex
	Text strings.Builder
	Want string
	Stop func()
}

// Write implements io.Writer.
func (s *StopAt) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Text.Write(p)
	if strings.Contains(s.Text.String(), s.Want) {
		s.Stop()
	}
	return len(p), nil
}
