package synth

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/tailscale/hujson"

	"github.com/slipway-cdk/slipway/pkg/lib/atomicfile"
	"github.com/slipway-cdk/slipway/pkg/lib/dirlock"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// saveContext adds values to cdk.context.json, and replaces the file atomically. The file may have changed while the app ran, so it is
// read again first. The result is formatted like the output of the CDK CLI, except that a file with comments keeps its comments and
// layout.
func saveContext(path string, found map[string]any) error {
	defer dirlock.Lock(filepath.Dir(path))()
	var values map[string]any
	written, err := readOptional(path, &values)
	if err != nil {
		return err
	}
	var text []byte
	if written == nil || written.IsStandard() {
		if values == nil {
			values = map[string]any{}
		}
		maps.Copy(values, found)
		text, err = jsonvalue.Encode(values, "  ")
	} else {
		text, err = writeInto(written, found)
	}
	if err == nil {
		err = atomicfile.Replace(path, text)
	}
	if err != nil {
		return fmt.Errorf("saving %s: %w", contextFile, err)
	}
	return nil
}

// writeInto sets keys in a JSON object without changing its comments or order, and returns the new text.
func writeInto(file *hujson.Value, members map[string]any) ([]byte, error) {
	object, ok := file.Value.(*hujson.Object)
	if !ok {
		return nil, fmt.Errorf("it is not an object")
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		var value bytes.Buffer
		enc := json.NewEncoder(&value)
		enc.SetEscapeHTML(false)
		enc.SetIndent("  ", "  ")
		if err := enc.Encode(members[name]); err != nil {
			return nil, err
		}
		path, err := json.Marshal("/" + texts.EscapePointer(name))
		if err != nil {
			return nil, err
		}
		before := len(object.Members)
		if err := file.Patch(fmt.Appendf(nil, `[{"op": "add", "path": %s, "value": %s}]`, path, bytes.TrimSpace(value.Bytes()))); err != nil {
			return nil, err
		}
		if len(object.Members) > before {
			onItsOwnLine(object)
		}
	}
	return file.Pack(), nil
}

// onItsOwnLine reformats a JSON object so that its last key starts a new line, and so does its closing brace. A comment at the end of the
// line before that key stays on that line.
func onItsOwnLine(object *hujson.Object) {
	last := &object.Members[len(object.Members)-1]
	above := bytes.TrimRight(last.Name.BeforeExtra, " \t\r\n")
	last.Name.BeforeExtra = append(above[:len(above):len(above)], "\n  "...)
	last.Value.BeforeExtra = hujson.Extra(" ")
	if !bytes.Contains(object.AfterExtra, []byte("\n")) {
		object.AfterExtra = append(object.AfterExtra, '\n')
	}
}
