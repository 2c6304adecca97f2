package main

import (
	_ "embed"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

//go:embed returns.tsv
var returnsFile string

// refValue describes what Ref returns for a resource type, according to AWS's documentation.
type refValue struct {
	// ref says what Ref returns. It is one property ("ApiId"), several joined by "|" ("AppId|Id"), or a template
	// ("${ClusterName}/${FargateProfileName}").
	ref string
	// page says where the value of the ref field comes from. It is a page of AWS's documentation, or "recorded" for a response recorded
	// from AWS, or "" if there is no evidence.
	page string
	// vague is true if AWS's documentation does not make clear which property or attribute Ref returns. Either the documented value is in
	// no property or attribute, or the page does not say which part of a composite identifier it means. In both situations, the ref field
	// names the resource's identifier.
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

// apply records in the schema t what Ref returns for that resource type. A template such as "${A}/${B}" goes into RefTemplate, a list such
// as "A|B" into RefIdentifier, and a single name into RefProperty.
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
