package main

import (
	_ "embed"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/schema"
)

//go:embed returns.tsv
var returnsFile string

// refValue describes the value of Ref for a type, according to the documentation.
type refValue struct {
	// ref says what Ref returns. It is one property ("ApiId"), several joined by "|" ("AppId|Id"), or a template
	// ("${ClusterName}/${FargateProfileName}").
	ref string
	// page is the source for ref: a documentation page, "recorded" for a recorded AWS response, or "" if there is no source.
	page string
	// vague is true if AWS's documentation of Ref can't be mapped to a property or attribute. Either none holds the documented value, or the
	// page does not say which part of the identifier it means. ref is then the resource's identifier.
	vague bool
}

// readReturns reads the lines of returns.tsv, by type.
func readReturns(text string) (map[string]refValue, error) {
	out := map[string]refValue{}
	for number, line := range strings.Split(text, "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		fields := strings.Split(line, "\t")
		if len(fields) != 3 || fields[1] == "" || fields[2] == "" {
			return nil, fmt.Errorf("line %d of returns.tsv is not a type, its Ref and the page: %q", number+1, line)
		}
		if _, twice := out[fields[0]]; twice {
			return nil, fmt.Errorf("line %d of returns.tsv: %s is there twice", number+1, fields[0])
		}
		r := refValue{ref: fields[1]}
		if fields[2] != "no source" {
			r.page, r.vague = strings.CutSuffix(fields[2], "?")
		}
		out[fields[0]] = r
	}
	return out, nil
}

// apply stores in t what Ref returns for the type. Depending on the form of r.ref, it sets RefTemplate, RefIdentifier or RefProperty.
func (r refValue) apply(t *schema.Type) {
	t.RefProperty = ""
	t.RefIdentifier = nil
	t.RefTemplate = ""
	switch {
	case strings.Contains(r.ref, "${"):
		t.RefTemplate = r.ref
	case strings.Contains(r.ref, "|"):
		t.RefIdentifier = strings.Split(r.ref, "|")
	default:
		t.RefProperty = r.ref
	}
}
