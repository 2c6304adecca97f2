package asset

import (
	"context"
	_ "embed"
	"path/filepath"
	"slices"
	"strings"
)

// This file gives file assets the content type that the CDK CLI gives them. It does not use package mime, whose results
// depend on the machine.

// ZipContentType is the content type of a zipped directory, and of a file that a command generates.
const ZipContentType = "application/zip"

const unknown = "application/octet-stream"

// table has a content type and its extensions on each line. contenttypes.sh writes it.
//
//go:embed contenttypes.txt
var table string

// ContentTypeOf returns the content type of a file, by its extension.
func ContentTypeOf(path string) string {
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

// WithContentType returns a context that carries the content type of an object to be stored. A Bucket reads it with
// ContentTypeFrom.
func WithContentType(ctx context.Context, contentType string) context.Context {
	return context.WithValue(ctx, key{}, contentType)
}

// ContentTypeFrom returns the content type that the function WithContentType has stored in ctx. The default is application/octet-stream.
func ContentTypeFrom(ctx context.Context) string {
	if contentType, ok := ctx.Value(key{}).(string); ok {
		return contentType
	}
	return unknown
}
