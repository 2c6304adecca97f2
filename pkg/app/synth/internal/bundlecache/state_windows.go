package bundlecache

import "time"

// stateOf finds no file, because no bundle is cached on Windows.
func stateOf(string) (state string, changed time.Time) { return "", time.Time{} }
