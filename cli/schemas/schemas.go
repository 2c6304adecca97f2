// Package schemas has the JSON Schemas of Slipway's output documents and input files. `make json-schemas` generates them from the program's
// Go types, with internal/testsupport/shapes.
package schemas

import "embed"

// Files are the schemas, each called NAME.json.
//
//go:embed *.json
var Files embed.FS
