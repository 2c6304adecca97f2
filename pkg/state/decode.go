package state

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// Decode reads state.json. It accepts versions 1 to NewestVersion and files without a version. For other versions it returns a
// *VersionError. If fields have the wrong type, it returns a *DamagedError that lists all of them. Reading such a field as empty would
// make a deploy create or replace a resource that already exists.
func Decode(data []byte) (*Record, error) {
	d := decoder{severity: diag.Error}
	rec, err := d.decodeState(data)
	if err != nil {
		return nil, err
	}
	if d.found.HasErrors() {
		return nil, &DamagedError{Diagnostics: d.found}
	}
	return rec, nil
}

// DecodeLenient reads damaged state for a read-only command such as diff. A field of the wrong type is read as empty or omitted, with a
// warning. The result must never be saved or used for a deploy. Invalid JSON and an unsupported version are still errors.
func DecodeLenient(data []byte) (*Record, diag.Diagnostics, error) {
	d := decoder{severity: diag.Warning}
	rec, err := d.decodeState(data)
	if err != nil {
		return nil, nil, err
	}
	return rec, d.found, nil
}

// DecodeResource reads one resource entry, with the checks of Decode.
func DecodeResource(data []byte) (*Resource, error) {
	d := decoder{severity: diag.Error}
	var v any
	if err := unmarshal(data, &v); err != nil {
		return nil, notJSON("a resource entry", err)
	}
	res := d.resource(v, true, "", "")
	if d.found.HasErrors() {
		return nil, &DamagedError{Diagnostics: d.found}
	}

	res.convert()
	return res, nil
}

// UnmarshalJSON implements json.Unmarshaler with the checks of Decode.
func (r *Record) UnmarshalJSON(data []byte) error {
	rec, err := Decode(data)
	if err != nil {
		return err
	}
	*r = *rec
	return nil
}

// UnmarshalJSON implements json.Unmarshaler with the checks of Decode.
func (r *Resource) UnmarshalJSON(data []byte) error {
	res, err := DecodeResource(data)
	if err != nil {
		return err
	}
	*r = *res
	return nil
}

// decoder collects the problems in a state file. severity determines whether they are errors or warnings.
type decoder struct {
	severity diag.Severity
	stack    string
	found    diag.Diagnostics
}

// nextUnread is the advice for a damaged state that a command only shows.
const nextUnread = "This is a preview only: deploy and destroy refuse this state until it is repaired."

// nextRestore returns the advice for a damaged state.
func nextRestore() diag.Text {
	return diag.Say("Nothing was changed. Restore the last good version of the stack's state.json with ", diag.Slipway("state versions", "STACK"),
		" and ", diag.Slipway("state restore", "STACK", "VERSION"), ", or correct this field by hand, then run the command again.")
}

func (d *decoder) damage(logicalID, path, want string, got any, there bool) {
	found := "missing"
	if there {
		found = jsonvalue.Kind(got)
	}
	d.report(logicalID, path, fmt.Sprintf("it must be %s, and is %s", want, found))
}

func (d *decoder) report(logicalID, path, detail string) {
	next := nextRestore()
	if d.severity == diag.Warning {
		next = diag.Say(nextUnread)
	}
	d.found = append(d.found, diag.Diagnostic{
		Severity: d.severity, Code: "state_damaged", Stack: d.stack, LogicalID: Printable(logicalID), Path: Printable(path),
		Summary: "the state is damaged", Detail: detail,
	}.WithNext(next))
}

func notJSON(what string, err error) error {
	return &DamagedError{Diagnostics: diag.Diagnostics{{
		Severity: diag.Error, Code: "state_damaged", Summary: what + " is not JSON", Detail: err.Error(),
	}}.WithNext(nextRestore())}
}

func (d *decoder) decodeState(data []byte) (*Record, error) {
	// Parse the text only once, because state files can have several megabytes.
	var v any
	if err := unmarshal(data, &v); err != nil {
		return nil, notJSON("the state", err)
	}
	m, ok := v.(map[string]any)
	if !ok {
		return nil, &DamagedError{Diagnostics: diag.Diagnostics{{
			Severity: diag.Error, Code: "state_damaged", Summary: "the state is damaged",
			Detail: "it must be an object, and is " + jsonvalue.Kind(v),
		}}.WithNext(nextRestore())}
	}
	rec := &Record{}
	// Read the name first, because every later diagnostic includes it.
	d.stack = Printable(asText(m["stackName"]))
	var err error
	if rec.Version, err = d.version(m); err != nil {
		return nil, err
	}
	rec.StackName = d.text(m, "stackName", false, "", "stackName")
	rec.Region = d.text(m, "region", false, "", "region")
	rec.ParentStack = d.text(m, "parentStack", false, "", "parentStack")
	rec.ParentLogicalID = d.text(m, "parentLogicalId", false, "", "parentLogicalId")
	rec.ParentRegion = d.text(m, "parentRegion", false, "", "parentRegion")
	rec.LastModified = milliseconds(m["lastModified"])
	rec.Resources = d.resources(m)
	rec.Outputs = orEmpty(d.object(m, "outputs", false, "", "outputs"))
	rec.Imports = d.imports(m)
	rec.OutputReads = d.outputReads(m)
	rec.Orphans = d.orphans(m)
	d.fields(m, rec)
	rec.Extensions, rec.Extra = splitExtensions[RecordExtensions](d.extra(m, stateJSON{}, "", ""))
	rec.Outputs = resolvedAs(rec.Outputs, rec.Extensions.Resolved, false)
	d.checkFormer(rec)
	return rec, rec.convert()
}

func (d *decoder) imports(m map[string]any) []Import {
	return list(d, m, "imports", "sourceStack, sourceRegion and exportName", func(get func(string) string) (Import, bool) {
		i := Import{get("sourceStack"), get("sourceRegion"), get("exportName")}
		return i, i.SourceStack != "" && i.ExportName != ""
	})
}

func (d *decoder) outputReads(m map[string]any) []OutputRead {
	return list(d, m, "outputReads", "sourceStack, sourceRegion and outputName", func(get func(string) string) (OutputRead, bool) {
		o := OutputRead{get("sourceStack"), get("sourceRegion"), get("outputName")}
		return o, o.SourceStack != "" && o.OutputName != ""
	})
}

// version reads the format version. A missing version means 1.
func (d *decoder) version(m map[string]any) (int, error) {
	v, there := m["version"]
	if !there {
		return 1, nil
	}
	n, _ := v.(json.Number)
	f, err := strconv.ParseFloat(string(n), 64)
	whole := err == nil && f == float64(int(f)) && f >= 1
	if whole && f > NewestVersion && d.severity == diag.Warning && readable(m["minReaderVersion"]) {
		return int(f), nil
	}
	if !whole || f > NewestVersion {
		text, _ := format.Marshal(v)
		return 0, &VersionError{File: "state record", Stack: d.stack, Version: clip(string(text)), Known: NewestVersion, Fields: unknownFields(m)}
	}
	return int(f), nil
}

func asText(v any) string {
	s, _ := v.(string)
	return s
}

func (d *decoder) text(m map[string]any, name string, required bool, logicalID, path string) string {
	v, there := m[name]
	if !there && !required {
		return ""
	}
	s, ok := v.(string)
	if !ok {
		d.damage(logicalID, path, "a string", v, there)
	}
	return s
}

func (d *decoder) object(m map[string]any, name string, required bool, logicalID, path string) map[string]any {
	v, there := m[name]
	if !there && !required {
		return nil
	}
	o, ok := v.(map[string]any)
	if !ok {
		d.damage(logicalID, path, "an object", v, there)
	}
	return o
}

// extra returns the entries of m that have no corresponding field in the struct known. Each value is encoded as JSON.
func (d *decoder) extra(m map[string]any, known any, logicalID, path string) map[string]json.RawMessage {
	var extra map[string]json.RawMessage
	names := fieldNames(known)
	for name, v := range m {
		if names[name] {
			continue
		}
		raw, err := format.Marshal(v)
		if err != nil {
			d.report(logicalID, path, err.Error())
			continue
		}
		if extra == nil {
			extra = map[string]json.RawMessage{}
		}
		extra[name] = raw
	}
	return extra
}

func (d *decoder) resources(m map[string]any) map[string]*Resource {
	out := map[string]*Resource{}
	v, there := m["resources"]
	all, ok := v.(map[string]any)
	if !ok {
		d.damage("", "resources", "a map of logical IDs to resource entries", v, there)
		return out
	}
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if res := d.resource(all[id], true, id, "resources."+id); res != nil {
			out[id] = res
		}
	}
	return out
}

// resource reads one resource entry. It returns nil if the entry is unusable.
func (d *decoder) resource(v any, there bool, logicalID, path string) *Resource {
	m, ok := v.(map[string]any)
	if !ok {
		d.damage(logicalID, path, "a resource entry", v, there)
		return nil
	}
	at := func(field string) string {
		if path == "" {
			return field
		}
		return path + "." + field
	}
	text := func(name string, required bool) string { return d.text(m, name, required, logicalID, at(name)) }
	object := func(name string, required bool) map[string]any {
		return d.object(m, name, required, logicalID, at(name))
	}
	res := &Resource{
		ResourceType:        text("resourceType", true),
		PhysicalID:          text("physicalId", true),
		DeletionPolicy:      text("deletionPolicy", false),
		UpdateReplacePolicy: text("updateReplacePolicy", false),
		ProvisionedBy:       text("provisionedBy", false),
		Properties:          orEmpty(object("properties", true)),
		Attributes:          orEmpty(object("attributes", false)),
		ObservedProperties:  orNil(object("observedProperties", false)),
		Metadata:            orNil(object("metadata", false)),
		Dependencies:        d.strings(m, "dependencies", logicalID, at("dependencies")),
	}
	res.Extensions, res.Extra = splitExtensions[ResourceExtensions](d.extra(m, resourceJSON{}, logicalID, path))
	d.resourceFields(m, res, logicalID, at)
	res.StoresWholeID = lackedParts(res.ResourceType, res.PhysicalID) == 0
	res.PhysicalID = joinID(res.ResourceType, res.PhysicalID, text("slipwaySource", false), res.Properties)
	res.Properties = resolvedAs(res.Properties, res.Extensions.Resolved, false)
	if m["resourceType"] == "" {
		d.report(logicalID, at("resourceType"), "it must name the resource's type, and is an empty string")
	}
	if res.ResourceType == "" {
		return nil
	}
	return res
}

func orNil(m map[string]any) map[string]any {
	if len(m) == 0 {
		return nil
	}
	return m
}

func (d *decoder) strings(m map[string]any, name, logicalID, path string) []string {
	v, there := m[name]
	if !there {
		return nil
	}
	items, ok := v.([]any)
	if !ok {
		d.damage(logicalID, path, "a list of logical ids", v, true)
		return nil
	}
	var out []string
	for i, item := range items {
		s, ok := item.(string)
		if !ok {
			d.damage(logicalID, fmt.Sprintf("%s.%d", path, i), "a logical id", item, true)
			continue
		}
		out = append(out, s)
	}
	return out
}

// list reads a list of objects whose fields are all strings. The callback converts one object and reports whether the object is complete.
func list[T any](d *decoder, m map[string]any, name, fields string, read func(func(string) string) (T, bool)) []T {
	v, there := m[name]
	if !there {
		return nil
	}
	items, ok := v.([]any)
	if !ok {
		d.damage("", name, "a list", v, true)
		return nil
	}
	var out []T
	for i, item := range items {
		o, _ := item.(map[string]any)
		sound := o != nil
		t, complete := read(func(field string) string {
			s, isText := o[field].(string)
			_, there := o[field]
			sound = sound && (isText || !there)
			return s
		})
		if !sound || !complete {
			d.report("", fmt.Sprintf("%s.%d", name, i), "it must be an object with the strings "+fields)
			continue
		}
		out = append(out, t)
	}
	return out
}

func (d *decoder) orphans(m map[string]any) []Orphan {
	v, there := m["orphans"]
	if !there {
		return nil
	}
	items, ok := v.([]any)
	if !ok {
		d.damage("", "orphans", "a list of orphan entries", v, true)
		return nil
	}
	var out []Orphan
	first := map[string]Orphan{}
	for i, item := range items {
		path := fmt.Sprintf("orphans.%d", i)
		m, ok := item.(map[string]any)
		if !ok {
			d.damage("", path, "an orphan entry", item, true)
			continue
		}
		id, there := m["logicalId"]
		o := Orphan{LogicalID: asText(id), OrphanedAt: milliseconds(m["orphanedAt"])}
		if o.LogicalID == "" {
			d.damage("", path+".logicalId", "a logical id", id, there)
			continue
		}
		state, there := m["state"]
		if o.Resource = d.resource(state, there, o.LogicalID, path+".state"); o.Resource == nil {
			continue
		}
		o.Extra = d.extra(m, orphanJSON{}, o.LogicalID, path)
		if j, twice := first[o.LogicalID]; twice {
			d.report(o.LogicalID, path, fmt.Sprintf(
				"%s and %s have the same logicalId, and only one of the two could be adopted: delete the entry of the other one",
				Printable(j.Resource.PhysicalID), Printable(o.Resource.PhysicalID)))
			continue
		}
		first[o.LogicalID] = o
		out = append(out, o)
	}
	return out
}

// milliseconds reads a timestamp. An invalid timestamp is not an error, because no decision depends on it.
func milliseconds(v any) int64 {
	n, _ := v.(json.Number)
	return integer(json.RawMessage(n))
}
