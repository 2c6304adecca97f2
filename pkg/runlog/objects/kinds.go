package objects

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/objectstore/behind"
)

// Kind classifies a key of the run log for package behind, and returns the run that it belongs to.
func Kind(key string) (k behind.Kind, run string) {
	for _, prefix := range []string{listPrefix, openPrefix} {
		if strings.HasPrefix(key, prefix) {
			if entry, err := readEntry(prefix, key); err == nil {
				return behind.Note, entry.runID
			}
		}
	}
	if strings.HasPrefix(key, headsPrefix) {
		return behind.Note, ""
	}
	rest, ofRun := strings.CutPrefix(key, runsPrefix)
	id, name, _ := strings.Cut(rest, "/")
	run, err := unescape(id)
	switch {
	case !ofRun || err != nil:
		return behind.Shared, ""
	case name == "run.json":
		return behind.Head, run
	case name == "events/"+escape(endID)+".json":
		return behind.Last, run
	}
	return behind.Note, run
}
