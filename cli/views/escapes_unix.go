//go:build !windows

package views

import "os"

// enableEscapes reports whether a terminal interprets escape sequences. Only Windows has to be asked for that.
func enableEscapes(*os.File) bool { return true }
