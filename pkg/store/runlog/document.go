package runlog

import (
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// documents is the versioned JSON format in which all stores encode headers, operations and events.
var documents = format.Document{Member: "v", Newest: EventVersion}

// Encode serializes a Header, an Op or an Event to the JSON that a run log stores.
func Encode(entry any) ([]byte, error) { return documents.Encode(entry) }

// Decode decodes a stored entry into a *Header, an *Op or an *Event. The `file` argument is the name that the entry is stored under. If
// this release can't read the entry, Decode returns an error from package format. Decode also rejects an operation whose provider.Handle
// (the token for polling it) was written by a newer release. Only that release can determine the operation's outcome. An entry
// of an earlier release gets the fields that it lacks (see earlier.go).
func Decode(file string, body []byte, entry any) error {
	if err := documents.Decode(file, body, entry); err != nil {
		return err
	}
	missing := ""
	switch e := entry.(type) {
	case *Header:
		e.fillIn()
		if e.RunID == "" {
			missing = "runId"
		}
	case *Event:
		e.fillIn()
		if e.ID == "" {
			missing = "id"
		}
	case *Op:
		e.fillIn()
		if e.OpID == "" {
			missing = "opId"
		}
		if h := e.Handle; h != nil && h.Version > provider.HandleVersion {
			return &format.NewerError{File: "the handle in " + file, Version: h.Version, Reads: provider.HandleVersion}
		}
	}
	if missing != "" {
		return &format.DamagedError{File: file, Reason: "it has no field " + missing}
	}
	return nil
}
