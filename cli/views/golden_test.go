package views

import (
	"bytes"
)

// buffers returns non-terminal streams and the buffers that they write to.
func buffers() (s *Streams, out, errs *bytes.Buffer) {
	out, errs = &bytes.Buffer{}, &bytes.Buffer{}
	return &Streams{Out: Stream{Writer: out}, Err: Stream{Writer: errs}}, out, errs
}
