package parametervalues

import (
	"bytes"
	"encoding/json"
	"strconv"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// Parse parses the JSON of a parameters file. from is the From of its values.
func Parse(body []byte, from string) (list []Value, problem string) {
	body = bytes.TrimSpace(body)
	dec := json.NewDecoder(bytes.NewReader(body))
	dec.UseNumber()
	if len(body) > 0 && body[0] == '[' {
		var entries []struct {
			ParameterKey     string
			ParameterValue   any
			UsePreviousValue bool
		}
		if dec.Decode(&entries) != nil {
			return nil, "an entry is not an object with a ParameterKey"
		}
		for i, e := range entries {
			if e.UsePreviousValue && e.ParameterValue == nil {
				// Skip an entry that has only UsePreviousValue. A parameter that is given no value keeps its previous value anyway.
				continue
			}
			value, ok := jsonvalue.ScalarText(e.ParameterValue)
			if e.ParameterKey == "" || !ok {
				return nil, "entry " + strconv.Itoa(i+1) + " needs a ParameterKey and a ParameterValue that is text"
			}
			list = append(list, Value{Key: e.ParameterKey, Text: value, From: from})
		}
		return list, ""
	}
	entries, problem := decodeObject(dec)
	if problem != "" {
		return nil, problem
	}
	for _, e := range entries {
		if value, ok := jsonvalue.ScalarText(e.value); ok {
			list = append(list, Value{Key: e.key, Text: value, From: from})
			continue
		}
		inner, ok := e.value.([]entry)
		if !ok {
			return nil, e.key + " is neither text nor an object of a stack's parameters"
		}
		for _, p := range inner {
			value, ok := jsonvalue.ScalarText(p.value)
			if !ok {
				return nil, e.key + "." + p.key + " is not text, a number or a boolean"
			}
			list = append(list, Value{Stack: e.key, Key: p.key, Text: value, From: from})
		}
	}
	return list, ""
}

// entry is a key and value of a JSON object. Unlike a map, a list of entries preserves order and duplicate keys. The value of a nested
// object is another list of entries.
type entry struct {
	key   string
	value any
}

// decodeObject decodes a JSON object, including nested objects, into entries.
func decodeObject(dec *json.Decoder) ([]entry, string) {
	const invalid = "it is not valid JSON"
	if t, err := dec.Token(); err != nil || t != json.Delim('{') {
		return nil, "it is not a JSON object or list"
	}
	list, problem := decodeObjectFields(dec)
	if problem == "" && dec.More() {
		problem = invalid
	}
	return list, problem
}

// decodeObjectFields reads an object whose opening brace has been read.
func decodeObjectFields(dec *json.Decoder) ([]entry, string) {
	const invalid = "it is not valid JSON"
	list := []entry{}
	for dec.More() {
		k, err := dec.Token()
		name, ok := k.(string)
		if err != nil || !ok {
			return nil, invalid
		}
		v, err := dec.Token()
		if err != nil {
			return nil, invalid
		}
		e := entry{key: name, value: v}
		if delim, ok := v.(json.Delim); ok {
			if delim != '{' {
				return nil, name + " is a list; a list parameter's value is text with commas"
			}
			inner, problem := decodeObjectFields(dec)
			if problem != "" {
				return nil, problem
			}
			e.value = inner
		}
		list = append(list, e)
	}
	if _, err := dec.Token(); err != nil {
		return nil, invalid
	}
	return list, ""
}
