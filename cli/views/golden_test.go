package views

import (
	"bytes"
)

// buffers returns streams that nobody watches, and what was written to them.
func buffers() (s *Streams, out, errs *bytes.Buffer) {
	out, errs = &bytes.Buffer{}, &bytes.Buffer{}
	return &Streams{Out: Stream{Writer: out}, Err: Stream{Writer: errs}}, out, errs
}
