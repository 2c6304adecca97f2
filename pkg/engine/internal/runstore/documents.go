package runstore

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Version is the format version of every document of a run. Only a request may have a later one.
const Version = 1

// complete is implemented by documents with required fields. Without the check, a damaged document could look like a run that has nothing
// to do.
type complete interface {
	// Missing returns the name of the first required field that is absent, or "" if there is none.
	Missing() string
}

func document() format.Document { return format.Document{Member: "version", Newest: Version} }

// Get reads a document into v. Numbers in untyped fields are decoded as json.Number.
func Get(ctx context.Context, s objectstore.Store, key string, v any) error {
	obj, err := s.Get(ctx, key)
	if err != nil {
		return fmt.Errorf("reading %s: %w", key, err)
	}
	return Decode(key, obj.Body, v)
}

// Decode decodes the body of the document with this key into v. It refuses a document that is newer, damaged or incomplete.
func Decode(key string, body []byte, v any) error {
	kind := document()
	req, isRequest := v.(*request.Request)
	if isRequest {
		kind.Newest = request.AccountsVersion
	}
	if err := kind.Decode(key, body, v); err != nil {
		return err
	}
	if isRequest {
		req.ConvertArrivals()
	}
	if c, ok := v.(complete); ok {
		if missing := c.Missing(); missing != "" {
			return &format.DamagedError{File: key, Reason: "it has no field " + missing}
		}
	}
	return nil
}

// Encode returns the JSON of a document, with its version.
func Encode(key string, v any) ([]byte, error) {
	body, err := document().Encode(v)
	if err != nil {
		return nil, fmt.Errorf("encoding %s: %w", key, err)
	}
	return body, nil
}

// PutOnce writes a document that never changes. If the document exists, because the step is a retry or a duplicate invocation was faster,
// PutOnce keeps it and reads it into v.
func PutOnce[T any](ctx context.Context, s objectstore.Store, key string, v *T) error {
	_, err := PutOrGet(ctx, s, key, v)
	return err
}

// PutOrGet is PutOnce, and also reports whether the document already existed.
func PutOrGet[T any](ctx context.Context, s objectstore.Store, key string, v *T) (existed bool, err error) {
	body, err := Encode(key, v)
	if err != nil {
		return false, err
	}
	_, err = s.Put(ctx, key, body, objectstore.Condition{IfNoneMatch: true})
	if errors.Is(err, objectstore.ErrPrecondition) {
		// Decoding into *v itself would keep the fields that the document omits.
		var existing T
		if err := Get(ctx, s, key, &existing); err != nil {
			return false, err
		}
		*v = existing
		return true, nil
	}
	if err != nil {
		return false, fmt.Errorf("writing %s: %w", key, err)
	}
	return false, nil
}

// Delete deletes a document unconditionally. It succeeds if the document does not exist.
func Delete(ctx context.Context, s objectstore.Store, key string) error {
	if err := s.Delete(ctx, key, objectstore.Condition{}); err != nil && !IsAbsent(err) {
		return fmt.Errorf("removing %s: %w", key, err)
	}
	return nil
}

// IsAbsent reports whether a document does not exist.
func IsAbsent(err error) bool { return errors.Is(err, objectstore.ErrNotFound) }

// Unmarshal decodes a part of a document. Numbers in untyped fields are decoded as json.Number.
func Unmarshal(data []byte, v any) error {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.UseNumber()
	return dec.Decode(v)
}
