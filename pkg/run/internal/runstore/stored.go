// Package stored reads and writes the documents of runs: JSON objects with a version, most of them written once and never
// changed. What is in them, and under which keys they are, their owners know.
package runstore

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
)

// Version is that of every document here. Only a request may have a later one.
const Version = 1

// Complete is a document that has members which its reader relies on: a run must not be taken for one that has nothing to do.
type Complete interface {
	// Missing names the first of them that is not there, "" when all are.
	Missing() string
}

func document() format.Document { return format.Document{Member: "version", Newest: Version} }

// Get reads a document into v. Numbers in untyped members stay json.Number.
func Get(ctx context.Context, s objectstore.Store, key string, v any) error {
	obj, err := s.Get(ctx, key)
	if err != nil {
		return fmt.Errorf("reading %s: %w", key, err)
	}
	return Decode(key, obj.Body, v)
}

// Decode reads the body of the document under key into v. One that is newer, damaged or incomplete is refused.
func Decode(key string, body []byte, v any) error {
	kind := document()
	if _, ok := v.(*request.Request); ok {
		kind.Newest = request.AccountsVersion
	}
	if err := kind.Decode(key, body, v); err != nil {
		return err
	}
	if c, ok := v.(Complete); ok {
		if missing := c.Missing(); missing != "" {
			return &format.DamagedError{File: key, Reason: "it has no field " + missing}
		}
	}
	return nil
}

// Encode renders a document.
func Encode(key string, v any) ([]byte, error) {
	body, err := document().Encode(v)
	if err != nil {
		return nil, fmt.Errorf("encoding %s: %w", key, err)
	}
	return body, nil
}

// PutOnce writes a document that is never changed. When one stands already, because this step has been here before or a twin
// was faster, that one is kept and v becomes what it says.
func PutOnce[T any](ctx context.Context, s objectstore.Store, key string, v *T) error {
	_, err := PutOrTake(ctx, s, key, v)
	return err
}

// PutOrTake is PutOnce, and reports whether one stood already.
func PutOrTake[T any](ctx context.Context, s objectstore.Store, key string, v *T) (taken bool, err error) {
	body, err := Encode(key, v)
	if err != nil {
		return false, err
	}
	_, err = s.Put(ctx, key, body, objectstore.Condition{IfNoneMatch: true})
	if errors.Is(err, objectstore.ErrPrecondition) {
		// Decoding into *v itself would leave whatever the document omits.
		var stands T
		if err := Get(ctx, s, key, &stands); err != nil {
			return false, err
		}
		*v = stands
		return true, nil
	}
	if err != nil {
		return false, fmt.Errorf("writing %s: %w", key, err)
	}
	return false, nil
}

// Drop removes a document, whatever it says. Nothing there is success.
func Drop(ctx context.Context, s objectstore.Store, key string) error {
	if err := s.Delete(ctx, key, objectstore.Condition{}); err != nil && !IsAbsent(err) {
		return fmt.Errorf("removing %s: %w", key, err)
	}
	return nil
}

// IsAbsent reports whether a document does not exist.
func IsAbsent(err error) bool { return errors.Is(err, objectstore.ErrNotFound) }

// Unmarshal reads a part of a document. Numbers in untyped members stay json.Number.
func Unmarshal(data []byte, v any) error {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.UseNumber()
	return dec.Decode(v)
}
