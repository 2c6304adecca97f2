package spellings

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

type object = map[string]any

// spelling is a way to write the values of a template.
type spelling string

const (
	asLiterals   spelling = "literals"
	asStrings    spelling = "strings"
	asParameters spelling = "ssm"
	asSecrets    spelling = "secretsmanager"
	asNoEcho     spelling = "noecho"
)

// hides reports whether a plan can't see the values.
func (s spelling) hides() bool { return s == asSecrets || s == asNoEcho }

// kindAt returns the kind of the value at a path, or "" if the schema does not describe it.
func kindAt(t *schema.Type, path []string) schema.PropertyKind {
	if p := t.At(path); p != nil {
		return p.Kind
	}
	return ""
}

// mapLeaves returns a copy of some properties in which each leaf is replaced.
func mapLeaves(t *schema.Type, properties object, replace func(kind schema.PropertyKind, leaf any) any) object {
	mapped := properties
	jsonvalue.Walk(properties, nil, func(path []string, leaf any) {
		mapped = jsonvalue.ReplaceIn(mapped, path, replace(kindAt(t, path), leaf))
	})
	return mapped
}

// typed gives each scalar the JSON type that the schema has for it.
func typed(t *schema.Type, properties object) object {
	return mapLeaves(t, properties, func(kind schema.PropertyKind, leaf any) any {
		text, isScalar := jsonvalue.FormatScalar(leaf)
		_, notNumeric := strconv.ParseFloat(text, 64)
		switch {
		case isScalar && kind == schema.KindString:
			return text
		case kind == schema.KindBoolean && (strings.EqualFold(text, "true") || strings.EqualFold(text, "false")):
			return strings.EqualFold(text, "true")
		case (kind == schema.KindInteger || kind == schema.KindNumber) && notNumeric == nil:
			return json.Number(text)
		}
		return leaf
	})
}

// textOf returns the string that means the same as a leaf. There is none for a number or a boolean in free-form JSON, whose reader may tell
// 5 from "5". An empty string is left out too, because neither a parameter nor a secret can be empty.
func textOf(kind schema.PropertyKind, leaf any) (text string, ok bool) {
	switch leaf := leaf.(type) {
	case string:
		return leaf, leaf != ""
	case json.Number:
		return leaf.String(), kind == schema.KindInteger || kind == schema.KindNumber
	case bool:
		return map[bool]string{true: "True", false: "False"}[leaf], kind == schema.KindBoolean
	}
	return "", false
}

// nameOf returns the name of the SSM parameter, the secret or the template parameter that has a value. Another value has another name, so
// that an edit changes the template.
func nameOf(text string) string { return fmt.Sprintf("V%.6x", sha256.Sum256([]byte(text))) }

// write returns the properties in this spelling, and the values that they refer to by name.
func (s spelling) write(t *schema.Type, properties object) (object, map[string]string) {
	values := map[string]string{}
	return mapLeaves(t, properties, func(kind schema.PropertyKind, leaf any) any {
		text, ok := textOf(kind, leaf)
		if !ok || s == asLiterals {
			return leaf
		}
		if s == asStrings {
			return text
		}

		name := nameOf(text)
		values[name] = text
		if s == asNoEcho {
			return object{"Ref": name}
		}
		return "{{resolve:" + string(s) + ":" + name + "}}"
	}), values
}
