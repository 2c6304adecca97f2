package views

import (
	"io"
	"time"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// NDJSON writes every event as one line of JSON (https://github.com/ndjson/ndjson-spec), in the run log's format. Later releases may add
// fields, and increase "v" if a field changes its meaning.
type NDJSON struct {
	to  io.Writer
	err error
}

// NewNDJSON returns a renderer that writes to the given writer.
func NewNDJSON(to io.Writer) *NDJSON { return &NDJSON{to: to} }

// Events implements Renderer. It stops writing after the first error, which Err returns.
func (v *NDJSON) Events(list []runlog.Event) {
	for _, e := range list {
		if v.err == nil {
			v.err = writeJSONLine(v.to, e)
		}
	}
}

// Tick implements Renderer.
func (v *NDJSON) Tick(time.Time) {}

// Finish implements Renderer.
func (v *NDJSON) Finish() {}

// Err returns the first write error.
func (v *NDJSON) Err() error { return v.err }

var (
	_ Renderer = (*Live)(nil)
	_ Renderer = (*Plain)(nil)
	_ Renderer = (*NDJSON)(nil)
)
