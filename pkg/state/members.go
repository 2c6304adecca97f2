package state

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// This file decodes the fields that were added in format versions after SchemaVersion. An invalid value in these fields is an error, just
// as in any other field. Treating an invalid instance ID or generation as absent would rename existing resources, and therefore replace
// them.

// readable reports whether this release can read a state file of a newer format, according to the file's minReaderVersion.
func readable(minReaderVersion any) bool {
	n, ok := wholeNumber(minReaderVersion)
	return ok && n >= 1 && n <= NewestVersion
}

func wholeNumber(v any) (int, bool) {
	n, _ := v.(json.Number)
	f, err := strconv.ParseFloat(string(n), 64)
	if err != nil || f != math.Trunc(f) || f < 0 || f > 1<<31 {
		return 0, false
	}
	return int(f), true
}

func (d *decoder) fields(m map[string]any, rec *Record) {
	rec.ExportNames = d.exportNames(m)
	rec.StackInstanceID = d.text(m, "stackInstanceId", false, "", "stackInstanceId")
	if _, there := m["stackInstanceId"]; there && !ValidInstanceID(rec.StackInstanceID) {
		// Don't show the invalid value. It may be the stack's real instance ID with a typo, and that ID would let others predict resource
		// names.
		d.report("", "stackInstanceId", "it must be a UUID of version 4 in lower case")
	}
	rec.StackIDFromInstance = d.isTrue(m, "stackIdFromInstance", "", "stackIdFromInstance")
	if rec.StackIDFromInstance && rec.StackInstanceID == "" {
		d.report("", "stackIdFromInstance", "it is true, and there is no stackInstanceId")
	}
	rec.TerminationProtection = d.isTrue(m, "terminationProtection", "", "terminationProtection")
	rec.SignalReceiver = d.text(m, "signalReceiverStackId", false, "", "signalReceiverStackId")
	retired := d.object(m, "retiredNameGenerations", false, "", "retiredNameGenerations")
	for _, id := range slices.Sorted(maps.Keys(retired)) {
		if rec.RetiredNameGenerations == nil {
			rec.RetiredNameGenerations = map[string]int{}
		}
		rec.RetiredNameGenerations[id] = d.generation(retired, id, id, "retiredNameGenerations."+id)
	}
	rec.Superseded = d.superseded(m)
	if v, there := m[pendingMoves]; there {
		d.listOfObjects(v, pendingMoves)
	}
}

func (d *decoder) resourceFields(m map[string]any, res *Resource, logicalID string, at func(string) string) {
	res.NameGeneration = d.generation(m, "nameGeneration", logicalID, at("nameGeneration"))
	res.NameGenerationHigh = d.generation(m, "nameGenerationHigh", logicalID, at("nameGenerationHigh"))
	res.UnsettledProperties = d.strings(m, "unsettledProperties", logicalID, at("unsettledProperties"))
	res.NoEchoAttributeNames = d.strings(m, "noEchoAttributeNames", logicalID, at("noEchoAttributeNames"))
	v, there := m["noEchoLeaves"]
	if !there {
		return
	}
	leaves, ok := v.([]any)
	if !ok {
		d.damage(logicalID, at("noEchoLeaves"), "a list of positions", v, true)
	}
	for i, leaf := range leaves {
		position, ok := leaf.([]any)
		if !ok {
			d.damage(logicalID, fmt.Sprintf("%s.%d", at("noEchoLeaves"), i), "a list of keys and indexes", leaf, true)
			continue
		}
		res.NoEchoLeaves = append(res.NoEchoLeaves, position)
	}
}

// exportNames reads the list that says which outputs are exports. When damaged files are tolerated, a damaged list is read as empty and not
// as absent. An absent list would make every output count as an export.
func (d *decoder) exportNames(m map[string]any) []string {
	if _, there := m["exportNames"]; !there {
		return nil
	}
	before := len(d.found)
	names := d.strings(m, "exportNames", "", "exportNames")
	if names == nil || len(d.found) > before {
		return []string{}
	}
	return names
}

func (d *decoder) isTrue(m map[string]any, name, logicalID, path string) bool {
	v, there := m[name]
	if there && v != true {
		text, _ := format.Marshal(v)
		d.report(logicalID, path, "it must be true or absent, and is "+clip(string(text)))
	}
	return there && v == true
}

func (d *decoder) generation(m map[string]any, name, logicalID, path string) int {
	v, there := m[name]
	n, ok := wholeNumber(v)
	if there && !ok {
		text, _ := format.Marshal(v)
		d.report(logicalID, path, "it must be a whole number from 0 on, and is "+clip(string(text)))
	}
	return n
}

func (d *decoder) listOfObjects(v any, path string) []map[string]any {
	items, ok := v.([]any)
	if !ok {
		d.damage("", path, "a list of objects", v, true)
		return nil
	}
	var out []map[string]any
	for i, item := range items {
		m, ok := item.(map[string]any)
		if !ok {
			d.damage("", fmt.Sprintf("%s.%d", path, i), "an object", item, true)
			continue
		}
		out = append(out, m)
	}
	return out
}

func (d *decoder) superseded(m map[string]any) []Superseded {
	v, there := m["supersededResources"]
	if !there {
		return nil
	}
	var out []Superseded
	for i, item := range d.listOfObjects(v, "supersededResources") {
		path := fmt.Sprintf("supersededResources.%d", i)
		s := Superseded{LogicalID: d.text(item, "logicalId", true, "", path+".logicalId")}
		state, there := item["state"]
		if s.Resource = d.resource(state, there, s.LogicalID, path+".state"); s.Resource == nil {
			continue
		}
		s.Extra = d.extra(item, supersededJSON{}, s.LogicalID, path)
		out = append(out, s)
	}
	return out
}

// checkFormer reports a damaged name or ID. To derive another one would replace the resources that are named after it.
func (d *decoder) checkFormer(rec *Record) {
	check := func(key string, value Field[string]) {
		if value.Exists() && value.Get() == "" {
			d.report("", key, "it must be a string that is not empty, and is "+clip(string(value)))
		}
	}
	check("migratedStackId", rec.Extensions.StackID)
	check("migratedStackName", rec.Extensions.StackName)
}
