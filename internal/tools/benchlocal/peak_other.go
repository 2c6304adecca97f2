//go:build !unix

package main

import "os"

// peak returns 0, because the peak memory is not available on this system.
func peak(*os.ProcessState) float64 { return 0 }
