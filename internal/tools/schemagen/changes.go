package main

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

//go:embed changes.tsv
var changesFile string

// changingAttribute describes an attribute, such as LastModificationTime, whose value changes as a side effect of updating other properties.
type changingAttribute struct {
	typ       string // the resource type, or "*" for every type
	attribute string
	by        []string
}

// readChanges reads the lines of changes.tsv.
func readChanges(text string) ([]changingAttribute, error) {
	var out []changingAttribute
	for number, line := range strings.Split(text, "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		fields := strings.Split(line, "\t")
		if len(fields) != 3 || slices.Contains(fields, "") {
			return nil, fmt.Errorf("line %d of changes.tsv is not a type, attributes and properties: %q", number+1, line)
		}
		for _, attribute := range strings.Fields(fields[1]) {
			out = append(out, changingAttribute{typ: fields[0], attribute: attribute, by: strings.Fields(fields[2])})
		}
	}
	return out, nil
}

// changedBy maps each attribute of a resource type to the properties whose update changes that attribute. "*" means any property. It leaves
// out the primary identifier, which never changes. Some entries of the list apply to every resource type. They are ignored for resource
// types that can't be updated, and for versions such as AWS::Lambda::Version, whose version number never changes.
func changedBy(all []changingAttribute, t *schema.Type) map[string][]string {
	out := map[string][]string{}
	for _, c := range all {
		switch {
		case c.typ != "*" && c.typ != t.Name, t.Attributes[c.attribute] == nil, slices.Contains(t.PrimaryIdentifier, c.attribute):
		case c.typ == "*" && (!t.Updatable || strings.HasSuffix(t.Name, "Version")):
		case slices.Equal(c.by, []string{"-"}):
			delete(out, c.attribute)
		default:
			out[c.attribute] = c.by
		}
	}
	return out
}
