package jsonapi

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/smithy-go/encoding/httpbinding"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// Tags holds AWS tags by key. The client sends them in the form that the operation expects: a map, or a list of keys and values.
type Tags map[string]string

func (t Tags) as(s shape) any {
	byKey := Doc{}
	list := []any{}
	for _, k := range slices.Sorted(maps.Keys(t)) {
		byKey[k] = t[k]
		list = append(list, Doc{"Key": k, "Value": t[k]})
	}
	if s.Type == "list" {
		return list
	}
	return byKey
}

// invalidField returns an error that includes a field's path. The error omits the value, which may be a secret.
func invalidField(path, what string) error {
	return fmt.Errorf("%s %s", strings.TrimPrefix(path, "."), what)
}

// encode converts a value to the form in which it is sent to AWS. name is the value's shape, which is its type in the service's API model.
func (m *model) encode(name string, v any, path string) (_ any, err error) {
	s, composite := m.Shapes[name]
	if !composite {
		if out, ok := scalar(name, v); ok {
			return out, nil
		}
		return nil, invalidField(path, "is not a valid "+name)
	}
	switch v := v.(type) {
	case Tags:
		return m.encode(name, v.as(s), path)
	case []string:
		return m.encode(name, collections.AnyList(v), path)
	case string:
		// Templates may write an object as JSON text.
		if object := (Doc{}); format.Unmarshal([]byte(v), &object) == nil {
			return m.encode(name, object, path)
		}
	case []any:
		if s.Type == "list" {
			out := make([]any, len(v))
			for i := 0; i < len(v) && err == nil; i++ {
				out[i], err = m.encode(s.Item, v[i], path+"."+strconv.Itoa(i))
			}
			return out, err
		}
	case Doc:
		if s.Type != "list" {
			return m.object(s, v, path, func(own string) string { return cmp.Or(s.Members[own].LocationName, own) })
		}
	}
	return nil, invalidField(path, "is not a valid "+s.Type)
}

// object encodes a structure or a map. The "called" callback takes a field's name in the API model, and returns the key to use in the
// result.
func (m *model) object(s shape, v Doc, path string, called func(own string) string) (out Doc, err error) {
	out = make(Doc, len(v))
	for _, name := range slices.Sorted(maps.Keys(v)) {
		if v[name] == nil {
			continue
		}
		own := name
		of := s.Item
		if s.Type == "structure" {
			if own = s.named(name); own == "" {
				return nil, invalidField(path+"."+name, "is nothing that the call takes")
			}
			of = s.Members[own].Shape
		}
		if out[called(own)], err = m.encode(of, v[name], path+"."+name); err != nil {
			return nil, err
		}
	}
	for _, own := range s.Required {
		if out[called(own)] == nil {
			return nil, invalidField(path+"."+own, "is missing")
		}
	}
	return out, nil
}

// scalar converts a value to a scalar type. As in CloudFormation, strings, numbers and booleans are interchangeable.
func scalar(kind string, v any) (any, bool) {
	text, isText := v.(string)
	if !isText {
		raw, err := format.Marshal(v)
		if err != nil || v == nil {
			return nil, false
		}
		text = string(raw)
	}
	switch kind {
	case "string":
		return text, true
	case "blob":
		return []byte(text), true
	case "boolean":
		b, err := strconv.ParseBool(text)
		return b, err == nil
	case "number", "timestamp":
		if at, err := time.Parse(time.RFC3339, text); err == nil && kind == "timestamp" {
			return at.Unix(), true
		}
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return n, true
		}
		n, err := strconv.ParseFloat(text, 64)
		return n, err == nil
	}
	return v, true
}

// request builds the HTTP request for an operation, and also returns its body.
// https://smithy.io/2.0/aws/protocols/aws-restjson1-protocol.html, https://smithy.io/2.0/aws/protocols/aws-json-1_1-protocol.html
func (m *model) request(endpoint *url.URL, name string, in Doc) (*smithyhttp.Request, []byte, error) {
	op, ok := m.Operations[name]
	if !ok {
		return nil, nil, errors.New("the model does not have the operation")
	}
	s := m.Shapes[op.Input]
	members, err := m.object(s, in, "", func(own string) string { return own })
	if err != nil {
		return nil, nil, err
	}
	path, query := httpbinding.SplitURI(op.URI)
	bound, err := httpbinding.NewEncoder(smithyhttp.JoinPath(endpoint.Path, path), query, http.Header{"Accept": {"application/json"}})
	if err != nil {
		return nil, nil, err
	}
	rest := Doc{}
	for own, v := range members {
		switch wire := cmp.Or(s.Members[own].LocationName, own); s.Members[own].Location {
		case "uri":
			// Reject an empty path parameter, because the URL would then refer to the resource's parent.
			if v == "" || bound.SetURI(wire).String(fmt.Sprint(v)) != nil {
				return nil, nil, invalidField(own, "is missing")
			}
		case "querystring":
			addQuery(bound, wire, v)
		case "header":
			bound.SetHeader(wire).String(fmt.Sprint(v))
		default:
			rest[wire] = v
		}
	}
	body, _ := members[s.Payload].([]byte)
	switch {
	case m.Target != "":
		bound.SetHeader("X-Amz-Target").String(m.Target + "." + name)
		bound.SetHeader("Content-Type").String("application/x-amz-json-1.1")
		body, err = json.Marshal(rest)
	case s.Payload != "":
		bound.SetHeader("Content-Type").String("application/octet-stream")
	case op.Method != http.MethodGet && op.Method != http.MethodDelete:
		bound.SetHeader("Content-Type").String("application/json")
		body, err = json.Marshal(rest)
	}
	if err != nil {
		return nil, nil, err
	}
	req := smithyhttp.NewStackRequest().(*smithyhttp.Request)
	req.Method, req.URL, req.ContentLength = op.Method, endpoint, int64(len(body))
	if req.Request, err = bound.Encode(req.Request); err == nil {
		req, err = req.SetStream(bytes.NewReader(body))
	}
	return req, body, err
}

func addQuery(bound *httpbinding.Encoder, name string, v any) {
	switch v := v.(type) {
	case Doc:
		for key, e := range v {
			addQuery(bound, key, e)
		}
	case []any:
		for _, e := range v {
			addQuery(bound, name, e)
		}
	default:
		bound.AddQuery(name).String(fmt.Sprint(v))
	}
}
