package gobuild

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/term"
)

// ToStderr returns the Reporter of the build tools. At a terminal it rewrites one line, which end erases. Elsewhere it prints two lines a minute.
func ToStderr(doing string) (_ Reporter, end func()) {
	if !term.IsTerminal(int(os.Stderr.Fd())) || os.Getenv("TERM") == "dumb" {
		return Reporter{Every: 30 * time.Second, Report: func(p Progress) { fmt.Fprintf(os.Stderr, "%s: %s\n", doing, p) }}, func() {}
	}
	// The cursor stays at the start of the line, so that a step that runs at the same time overwrites it.
	const erase = "\r\x1b[K"
	rewrite := func(p Progress) { fmt.Fprintf(os.Stderr, "%s%s: %s\r", erase, doing, p) }
	return Reporter{Every: time.Second, Report: rewrite}, func() { fmt.Fprint(os.Stderr, erase) }
}
