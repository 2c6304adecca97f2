package runlog

import (
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

// documents is the format of headers, operations and events, wherever a store keeps them.
var documents = format.Document{Member: "v", Newest: EventVersion}

// Encode renders a Header, an Op or an Event for a store.
func Encode(entry any) ([]byte, error) { return documents.Encode(entry) }

// Decode reads a *Header, an *Op or an *Event that a store has under the name file. One that this program can't read is
// refused with an error of package format; a handle of a newer release makes an operation such a one, since nobody else
// could say what became of its call.
func Decode(file string, body []byte, entry any) error {
	if err := documents.Decode(file, body, entry); err != nil {
		return err
	}
	missing := ""
	switch e := entry.(type) {
	case *Header:
		if e.RunID == "" {
			missing = "runId"
		}
	case *Event:
		if e.ID == "" {
			missing = "id"
		}
	case *Op:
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
