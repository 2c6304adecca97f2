// Package schemas has the JSON Schemas of the documents that slipway prints and of the files that people write for it.
// `make json-schemas` generates them, by internal/testsupport/shapes, from the types that the program encodes and decodes.
package schemas

import "embed"

// Files are the schemas, each called NAME.json.
//
//go:embed *.json
var Files embed.FS
