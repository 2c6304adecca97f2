package runstore

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Template reads and parses a stored template.
func Template(ctx context.Context, s objectstore.Store, key string) (*template.Template, error) {
	obj, err := TemplateObject(ctx, s, key)
	if err != nil {
		return nil, fmt.Errorf("reading the template %s: %w", key, err)
	}
	return template.Parse(obj.Body)
}

// TemplateObject reads a stored template. It returns a diagnostic for an empty key, which means that the request has no template.
func TemplateObject(ctx context.Context, s objectstore.Store, key string) (objectstore.Object, error) {
	if key == "" {
		return objectstore.Object{}, diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_submission", Summary: "the submission has no template, and its command needs one",
			Next: "Use the release of Slipway that the control plane has.",
		}}
	}
	return s.Get(ctx, key)
}

// KeepTemplate stores a template under its digest, unless it exists, and returns its key. what describes the template in an error, for
// example "template of stack Web".
func KeepTemplate(ctx context.Context, s objectstore.Store, body []byte, what string) (string, error) {
	key := KeyOfTemplate(body)
	_, err := s.Put(ctx, key, body, objectstore.Condition{IfNoneMatch: true})
	if err != nil && !errors.Is(err, objectstore.ErrPrecondition) {
		return "", fmt.Errorf("storing the %s: %w", what, err)
	}
	return key, nil
}

// EncodeTemplate encodes an expanded template, and returns the key to store it under.
func EncodeTemplate(t *template.Template) (body []byte, key string, err error) {
	if body, err = t.Encode(); err != nil {
		return nil, "", fmt.Errorf("writing out the expanded template: %w", err)
	}
	return body, KeyOfTemplate(body), nil
}

// KeyOfTemplate returns the key under which a template is stored.
func KeyOfTemplate(body []byte) string {
	sum := sha256.Sum256(body)
	return TemplateKey(hex.EncodeToString(sum[:]))
}
