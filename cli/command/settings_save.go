package command

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/tailscale/hujson"

	"github.com/slipway-cdk/slipway/pkg/lib/atomicfile"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// This file saves a setting in a project's cdk.json. That file belongs to the user and is under version control, so an edit only inserts
// text. The order of keys, the indentation, the comments, the line ends and a byte-order mark stay as they are.

// settingsFile is the name of the project's settings.
const settingsFile = "cdk.json"

// saveMode sets context.slipway.mode in an existing file.
func saveMode(path, mode string) error {
	body, err := input.File(path, limits.Settings)
	if err != nil {
		return err
	}
	text, err := input.Text(body)
	if err != nil {
		return err
	}
	mark, isUTF8 := bytes.CutSuffix(body, text)
	if !isUTF8 {
		return errors.New("it is not saved as UTF-8")
	}
	root, err := input.Parse(text)
	if err != nil {
		return err
	}
	edited, err := withSetting(string(text), root, []string{"context", "slipway", "mode"}, strconv.Quote(mode))
	if err != nil {
		return err
	}
	return atomicfile.Replace(path, slices.Concat(mark, []byte(edited)))
}

// withSetting returns the text of the file, with value at the path of keys below at.
func withSetting(text string, at hujson.Value, keys []string, value string) (string, error) {
	if literal, _ := at.Value.(hujson.Literal); len(keys) == 0 || literal.Kind() == 'n' {
		return text[:at.StartOffset] + nestedIn(keys, value) + text[at.EndOffset:], nil
	}
	object, ok := at.Value.(*hujson.Object)
	if !ok {
		return "", fmt.Errorf("the value that should have the key %q is not an object", keys[0])
	}
	for _, m := range slices.Backward(object.Members) { // Of duplicate keys, the last one counts.
		if name, _ := m.Name.Value.(hujson.Literal); name.String() == keys[0] {
			return withSetting(text, m.Value, keys[1:], value)
		}
	}
	return insertFirst(text, at.StartOffset+1, object, strconv.Quote(keys[0])+": "+nestedIn(keys[1:], value)), nil
}

// nestedIn wraps a value in an object for each key.
func nestedIn(keys []string, value string) string {
	for _, key := range slices.Backward(keys) {
		value = "{" + strconv.Quote(key) + ": " + value + "}"
	}
	return value
}

// insertFirst adds an entry to an object whose content begins at the offset inside. The entry becomes the first, so that no existing line
// needs a comma.
func insertFirst(text string, inside int, object *hujson.Object, entry string) string {
	if len(object.Members) == 0 {
		return text[:inside] + entry + text[inside:]
	}
	before := text[inside:object.Members[0].Name.StartOffset]
	restOfLine, _, onOwnLine := strings.Cut(before, "\n")
	if !onOwnLine {
		return text[:inside] + before + entry + ", " + text[inside+len(before):]
	}
	lineEnd := "\n"
	if strings.HasSuffix(restOfLine, "\r") {
		lineEnd = "\r\n"
	}
	if !strings.Contains(restOfLine, "/*") { // A block comment may go on in the next line.
		inside += len(strings.TrimSuffix(restOfLine, "\r"))
	}
	keyLine := before[strings.LastIndex(before, "\n")+1:]
	indent := keyLine[:len(keyLine)-len(strings.TrimLeft(keyLine, " \t"))]
	return text[:inside] + lineEnd + indent + entry + "," + text[inside:]
}
