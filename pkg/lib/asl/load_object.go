package asl

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"time"
)

// object is a reader for one JSON object in a state machine definition. It reports each invalid field when the field is read. Its done
// method reports the fields that were never read.
type object struct {
	l     *loader
	state string // the name of the state, for error messages
	// what names this JSON object in error messages. It is "" if the object is a whole state of the state machine, rather than a part of
	// one such as a Retry rule.
	what   string
	fields map[string]any
	read   map[string]bool
}

func (l *loader) object(state, what string, v any) *object {
	fields, ok := v.(map[string]any)
	if !ok {
		l.addProblem(state, "%s must be an object", cmp.Or(what, "it"))
	}
	return &object{l: l, state: state, what: what, fields: fields, read: map[string]bool{}}
}

// field returns a field's name as error messages show it. The name is prefixed with the enclosing object, if there is one.
func (o *object) field(name string) string {
	if o.what == "" || o.what == "definition" {
		return name
	}
	return o.what + "." + name
}

func (o *object) has(name string) bool { _, ok := o.fields[name]; return ok }

func (o *object) get(name string) (any, bool) {
	o.read[name] = true
	v, ok := o.fields[name]
	return v, ok
}

// done reports an error for each field that the loader has not read, because such a field is unsupported.
func (o *object) done() {
	for _, name := range slices.Sorted(maps.Keys(o.fields)) {
		if !o.read[name] {
			o.l.addProblem(o.state, "field %s is not supported", o.field(name))
		}
	}
}

func (o *object) text(name string) string {
	v, ok := o.get(name)
	if !ok {
		return ""
	}
	s, ok := v.(string)
	if !ok {
		o.l.addProblem(o.state, "%s must be a string", o.field(name))
	}
	return s
}

func (o *object) needText(name string) string {
	s := o.text(name)
	if s == "" {
		if v, ok := o.fields[name]; !ok || v == "" {
			o.l.addProblem(o.state, "%s is missing", o.field(name))
		}
	}
	return s
}

func (o *object) needObject(name string) map[string]any {
	v, ok := o.get(name)
	if !ok {
		o.l.addProblem(o.state, "%s is missing", o.field(name))
		return nil
	}
	m, ok := v.(map[string]any)
	if !ok {
		o.l.addProblem(o.state, "%s must be an object", o.field(name))
	}
	return m
}

// list reads an optional field that holds an array of objects. If the field is present, the array must not be empty.
func (o *object) list(name string) []*object {
	v, ok := o.get(name)
	if !ok {
		return nil
	}
	items, ok := v.([]any)
	if !ok || len(items) == 0 {
		o.l.addProblem(o.state, "%s must be an array that is not empty", o.field(name))
		return nil
	}
	all := make([]*object, len(items))
	for i, item := range items {
		all[i] = o.l.object(o.state, o.field(name), item)
	}
	return all
}

func (o *object) texts(name string) []string {
	v, _ := o.get(name)
	items, _ := v.([]any)
	var all []string
	for _, item := range items {
		if s, ok := item.(string); ok {
			all = append(all, s)
		}
	}
	if len(all) == 0 || len(all) != len(items) {
		o.l.addProblem(o.state, "%s must be an array of strings that is not empty", o.field(name))
		return nil
	}
	return all
}

// integer reads an integer field and checks that it is within the given range.
func (o *object) integer(name string, least, most int64) (int64, bool) {
	v, ok := o.get(name)
	if !ok {
		return 0, false
	}
	n, _ := v.(json.Number)
	i, err := n.Int64()
	if err != nil || i < least || i > most {
		o.l.addProblem(o.state, "%s must be a whole number from %d to %d", o.field(name), least, most)
		return 0, false
	}
	return i, true
}

func (o *object) seconds(name string, least, most int64) time.Duration {
	n, _ := o.integer(name, least, most)
	return time.Duration(n) * time.Second
}

// path reads a field such as InputPath or OutputPath. It returns $ if the field is absent, and nil if it is null.
func (o *object) path(name string) *path { return o.readPath(name, true) }

func (o *object) readPath(name string, contextAllowed bool) *path {
	v, ok := o.get(name)
	if !ok {
		return &path{text: "$"}
	}
	if v == nil {
		return nil
	}
	s, ok := v.(string)
	if !ok {
		o.l.addProblem(o.state, "%s must be a path or null", o.field(name))
		return nil
	}
	p := o.l.path(o.state, o.field(name), s, contextAllowed)
	return &p
}

// resultPath reads ResultPath, which must be a reference path into the state's data. The path must not contain array indexes.
func (o *object) resultPath() *path {
	const name = "ResultPath"
	p := o.readPath(name, false)
	if p != nil && slices.ContainsFunc(p.steps, func(s step) bool { return s.isIndex }) {
		o.l.addProblem(o.state, "%s: path %q writes into an array, which is not supported", o.field(name), p.text)
	}
	return p
}

// template reads a field such as Parameters or ResultSelector, which Step Functions calls a payload template. The field must be a JSON
// object. The result is nil if the field is absent.
func (o *object) template(name string) *template {
	v, ok := o.get(name)
	if !ok {
		return nil
	}
	if _, ok := v.(map[string]any); !ok {
		o.l.addProblem(o.state, "%s must be an object", o.field(name))
		return nil
	}
	t, err := parseTemplate(v)
	if err != nil {
		o.l.addProblem(o.state, "%s: %v", o.field(name), err)
		return nil
	}
	for _, p := range t.paths {
		o.l.contextPath(o.state, o.field(name), p)
	}
	return t
}
