// Package format handles the format versions of the JSON documents that Slipway stores and reads back. A document with an unsupported
// version is rejected as a whole, because the reader might otherwise skip an essential field. Each kind of document and its versions are
// defined by the package that writes it.
package format

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
)

// Document describes one kind of stored JSON document and its format version. Adding a field does not require a new version, as long as
// readers can ignore the field. The version increases when a field changes its meaning, or when readers must understand it.
type Document struct {
	// Member is the JSON key that holds the format version. A document without this key has version 1.
	Member string
	// Newest is the format version that this program writes. It is also the highest version that this program can read.
	Newest int
}

// Encode encodes v, which must encode as a JSON object. It adds the version as the first key, unless v already begins with that key.
// HTML is not escaped.
func (d Document) Encode(v any) ([]byte, error) {
	body, err := Marshal(v)
	if err != nil {
		return nil, err
	}
	if len(body) == 0 || body[0] != '{' {
		return nil, fmt.Errorf("it becomes %s and not an object", Shape(body))
	}
	if bytes.HasPrefix(body, d.versionPrefix()) {
		return body, nil
	}
	out := strconv.AppendInt(d.versionPrefix(), int64(d.Newest), 10)
	if len(body) > len("{}") {
		out = append(out, ',')
	}
	return append(out, body[1:]...), nil
}

func (d Document) versionPrefix() []byte { return []byte(`{"` + d.Member + `":`) }

// Decode decodes a document. The "file" argument is the name under which the document is stored. Numbers in untyped fields become
// json.Number. Any error is a *NewerError or a *DamagedError. After an error, the destination may be partly filled.
func (d Document) Decode(file string, body []byte, into any) error {
	version, err := d.version(file, body)
	if err != nil {
		return err
	}
	dec := json.NewDecoder(bytes.NewReader(body))
	dec.UseNumber()
	if err := dec.Decode(into); err != nil {
		return damaged(file, version, body, err)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return &DamagedError{File: file, Version: version, Reason: fmt.Sprintf("at byte %d there is more text after its end", dec.InputOffset())}
	}
	return nil
}

func (d Document) version(file string, body []byte) (int, error) {
	raw, ok := d.leadingVersion(body)
	if !ok {
		if found := Shape(body); found != "an object" {
			return 0, &DamagedError{File: file, Reason: "it is " + found + " and not an object"}
		}
		var fields map[string]json.RawMessage
		if err := json.NewDecoder(bytes.NewReader(body)).Decode(&fields); err != nil {
			return 0, damaged(file, 0, body, err)
		}
		if raw, ok = fields[d.Member]; !ok {
			return 1, nil
		}
	}
	n, err := strconv.Atoi(string(raw))
	switch {
	case err != nil || n < 0:
		return 0, &DamagedError{File: file, Reason: "field " + d.Member + " is not a valid version"}
	case n > d.Newest:
		return n, &NewerError{File: file, Version: n, Reads: d.Newest}
	}
	// Treat version 0 as version 1. It means that the writer left the field unset.
	return max(n, 1), nil
}

// leadingVersion looks for the version in the document's first key, where Encode puts it. It does not read the rest of the document.
func (d Document) leadingVersion(body []byte) ([]byte, bool) {
	rest, ok := bytes.CutPrefix(body, d.versionPrefix())
	end := bytes.IndexAny(rest, ",}")
	if !ok || end < 1 || end > len("2147483647") {
		return nil, false
	}
	for _, c := range rest[:end] {
		if c < '0' || c > '9' {
			return nil, false
		}
	}
	return rest[:end], true
}
