// Package contenttype gives file assets the content type that the CDK CLI gives them. It does not use package mime, whose results
// depend on the machine.
package contenttype

import (
	"context"
	_ "embed"
	"path/filepath"
	"slices"
	"strings"
)

// Zip is the content type of a zipped directory, and of a file that a command generates.
const Zip = "application/zip"

const unknown = "application/octet-stream"

// table has a content type and its extensions on each line. generate.sh writes it.
//
//go:embed types.txt
var table string

// Of returns the content type of a file, by its extension.
func Of(path string) string {
	extension := strings.ToLower(strings.TrimPrefix(filepath.Ext(path), "."))
	for line := range strings.Lines(table) {
		contentType, extensions, _ := strings.Cut(line, " ")
		if contentType != "#" && slices.Contains(strings.Fields(extensions), extension) {
			return contentType
		}
	}
	return unknown
}

type key struct{}

// With returns a context that carries the content type of an object to be stored. The methods of asset.Bucket have no parameter for the
// content type. That interface is public, so adding one would break its implementations.
func With(ctx context.Context, contentType string) context.Context {
	return context.WithValue(ctx, key{}, contentType)
}

// From returns the content type that the function With has stored in ctx. The default is application/octet-stream.
func From(ctx context.Context) string {
	if contentType, ok := ctx.Value(key{}).(string); ok {
		return contentType
	}
	return unknown
}
