//go:build !unix

package cputime

import "time"

// Used returns 0, because processor time is measured only on Unix.
func Used() time.Duration { return 0 }
