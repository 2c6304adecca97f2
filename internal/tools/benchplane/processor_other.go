//go:build !unix

package main

import "time"

// processorTime returns 0, because processor time is measured only on Unix.
func processorTime() time.Duration { return 0 }
