package run_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// exemptTypes are the stateful types that may go without consent. Logs are an exception, a parameter that nobody has
// overwritten has only the template's value, each resource of a nested stack counts for itself, and a cluster has its instances' data.
var exemptTypes = []string{"AWS::Logs::LogGroup", "AWS::Logs::LogStream", "AWS::SSM::Parameter", "AWS::CloudFormation::Stack", "AWS::DocDB::DBInstance"}

// deletedOnlyIfEmpty are the types whose delete is known to fail while they have contents.
var deletedOnlyIfEmpty = []string{"AWS::S3::Bucket", "AWS::ECR::Repository"}

// requiredOf returns values for the required properties of an object. The law's deploys leave their validation to AWS.
func requiredOf(t *schema.Type, d *schema.Definition) object {
	properties := object{}
	for _, name := range d.Required {
		properties[name] = anyValueOf(t, d.Properties[name])
	}
	return properties
}

func anyValueOf(t *schema.Type, p *schema.Property) any {
	switch p.Kind {
	case schema.KindInteger, schema.KindNumber:
		return 1
	case schema.KindBoolean:
		return true
	case schema.KindJSON, schema.KindMap:
		return object{}
	case schema.KindList:
		return []any{anyValueOf(t, p.Elem)}
	case schema.KindObject:
		return requiredOf(t, t.Definitions[p.Ref])
	case schema.KindUnion:
		return anyValueOf(t, p.Alternatives[0])
	}
	return "old"
}

// storeEdit changes the template of a store, which has the logical ID Store. The zero value changes nothing.
type storeEdit struct {
	name            string
	removes, renews bool
	replaces        bool
}

// lawCase is one store of a type, with a reader.
type lawCase struct {
	typ    *schema.Type
	policy string
	nested bool
}

// stack returns the stack after an edit. A new resource has other texts, so that its custom name does not collide with the old one.
func (c lawCase) stack(w *world, e storeEdit) appStack {
	properties := requiredOf(c.typ, &c.typ.Definition)
	for name, value := range properties {
		if value == "old" && (e.replaces || e.renews) {
			properties[name] = "new"
		}
	}
	if e.replaces {
		for _, name := range c.createOnlyTexts() {
			properties[name] = "new"
		}
	}

	id := "Store"
	if e.renews {
		id = "Renamed"
	}
	all := object{"Stays": topic(object{})}
	if !e.removes {
		all[id] = object{"Type": c.typ.Name, "Properties": properties, "DeletionPolicy": c.policy, "UpdateReplacePolicy": c.policy}
		all["Reader"] = showing(ref(id))
	}
	if !c.nested {
		return taker(all)
	}

	outer := object{}
	s := taker(outer)
	outer["Kid"], s.nested = w.nesting(resources(all), nil, nil)
	return s
}

func (c lawCase) createOnlyTexts() []string {
	return slices.DeleteFunc(slices.Clone(c.typ.CreateOnly), func(name string) bool {
		p := c.typ.Properties[name]
		return p == nil || p.Kind != schema.KindString
	})
}

// mayPass reports whether an edit loses nothing that the app still uses: the store leaves with its reader, and its data stays in AWS.
func (c lawCase) mayPass(e storeEdit) bool {
	return e.removes && (c.policy == "Retain" || slices.Contains(deletedOnlyIfEmpty, c.typ.Name))
}

func TestEachEditOfAStatefulTypeKeepsItsDataOrIsRefusedBeforeTheFirstChange(t *testing.T) {
	var types []*schema.Type
	for _, name := range schema.Names() {
		if typ, _ := schema.Lookup(name); typ.Stateful && !slices.Contains(exemptTypes, name) {
			types = append(types, typ)
		}
	}
	if len(types) < 30 {
		t.Fatalf("only %d types are stateful", len(types))
	}

	// Each type gets both policies, and half of the types have the retained store in a nested stack.
	edits := []storeEdit{{name: "removal", removes: true}, {name: "rename", renews: true}, {name: "replacement", replaces: true}}
	for i, typ := range sample.Of(t, types) {
		t.Run(typ.Name, func(t *testing.T) {
			t.Parallel()
			for _, c := range []lawCase{{typ, "Delete", i%2 == 0}, {typ, "Retain", i%2 == 1}} {
				for _, e := range edits {
					if !e.replaces || len(c.createOnlyTexts()) > 0 {
						c.check(newWorld(t, fmt.Sprintf("%s with %s, nested %t", e.name, c.policy, c.nested)), e)
					}
				}
			}
		})
	}
}

func (c lawCase) check(w *world, e storeEdit) {
	w.strays = true
	options := request.Options{DisableValidation: true}
	w.succeeded(w.deployApp(options, c.stack(w, storeEdit{})))

	h := w.deployApp(options, c.stack(w, e))
	if c.mayPass(e) {
		w.succeeded(h)
		return
	}
	w.failed(h, unbegun, calls())
	if !slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Severity == diag.Error && d.Code == codes.DataLoss }) {
		w.Errorf("the deploy was not refused for its loss: %v", h.Diagnostics)
		return
	}

	options.AllowChange = advisedValues(h)
	options.ForceStatefulRecreation = len(options.AllowChange) == 0
	if deletesOld := e.replaces && (c.policy == "Delete" || c.typ.DeleteBeforeCreate); options.ForceStatefulRecreation != deletesOld {
		w.Errorf("the advised values are %q, and only a replacement that deletes data should have none", options.AllowChange)
	}
	w.succeeded(w.deployApp(options, c.stack(w, e)))
}

// advisedValues returns the values of --allow-change in the advice of a run.
func advisedValues(h runlog.Header) (values []string) {
	for _, d := range h.Diagnostics {
		for _, rest := range strings.Split(d.Next, "--allow-change ")[1:] {
			values = append(values, strings.Trim(strings.Fields(rest)[0], "`.'"))
		}
	}
	return values
}
