package run_test

import (
	"context"
	"errors"
	"os"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const monitorType = "Acme::Watch::Monitor"

// registry is an account with types of its own.
type registry struct {
	schemas map[string][]byte
	refusal error
	asked   []string
}

func (r *registry) TypeSchema(_ context.Context, account, region, typeName string) ([]byte, error) {
	r.asked = append(r.asked, account+" "+region+" "+typeName)
	return r.schemas[typeName], r.refusal
}

func registryWorld(t *testing.T) (*world, *registry) {
	w := secretWorld(t)
	r := &registry{schemas: map[string][]byte{monitorType: must(os.ReadFile("../../resource/typesource/testdata/monitor.json"))(t)}}
	w.engine.Lookups.TypeSchemas = r
	return w, r
}

func monitor(properties object) object { return object{"Type": monitorType, "Properties": properties} }

func TestARegisteredTypeIsDeployedByItsSchema(t *testing.T) {
	w, r := registryWorld(t)
	w.cloud.around = func(_ context.Context, verb string, req provider.Request, do try) (provider.Progress, error) {
		if verb != "delete" && (req.Registered != nil) != (req.Type == monitorType) {
			t.Errorf("%s %s is told the schema %+v", verb, req.LogicalID, req.Registered)
		}
		p, err := do()
		p.Attributes = object{"Url": "https://" + p.PhysicalID}
		return p, err
	}
	at := func(site string, threshold int) object {
		return object{"Conditions": object{"Never": object{"Fn::Equals": []any{"a", "b"}}}, "Resources": object{
			"M": monitor(object{"Site": site, "Threshold": threshold}), "N": monitor(object{"Site": ref("M")}), "R": showing(att("N", "Url")),
			"Off": object{"Type": "Acme::Watch::Other", "Condition": "Never"},
		}}
	}
	w.succeeded(w.deploy(at("a", 1)), calls("create M", "create N", "create R"))
	same(w, "the questions", []string{account + " " + region + " " + monitorType}, r.asked)
	w.succeeded(w.deploy(at("a", 2)), did(counts{Updated: 1, Unchanged: 2}))
	w.succeeded(w.deploy(at("b", 2)), did(counts{Replaced: 2, Updated: 1}))

	// A rollback has no template, and knows all the same that what failed was a replacement.
	w.cloud.script("create N", script{fails: fails(provider.KindInvalid)})
	w.failed(w.deploy(at("c", 2), noRollback))
	w.cloud.forget()
	back := order{command: runlog.CommandRollback, options: request.Options{RevertFailed: true}}
	r.refusal = errors.New("not allowed")
	w.failed(w.finish(w.submit(back)), calls(), says("not allowed"))
	r.refusal = nil
	w.succeeded(w.finish(w.submit(back)), calls("delete M"))

	r.refusal = errors.New("a destroy does not ask")
	w.succeeded(w.destroy(), lives(0))
}

func TestWhatARegisteredTypeDoesNotAllowIsRefused(t *testing.T) {
	sound := monitor(object{"Site": "a"})
	for _, c := range []struct {
		resource object
		schema   string
		refusal  error
		says     string
	}{
		{resource: monitor(object{}), says: "Site"},
		{resource: monitor(object{"Site": "a", "Url": "u"}), says: "Url"},
		{resource: monitor(object{"Site": "a", "Threshold": 101}), says: "100"},
		{resource: object{"Type": "Acme::Watch::Other"}, says: "unknown resource type Acme::Watch::Other"},
		{resource: object{"Type": "AWS::SQS::Queu"}, refusal: errors.New("denied"), says: "denied; did you mean AWS::SQS::Queue"},
		{resource: sound, schema: `{`, says: "not a valid resource type schema"},
		{resource: sound, schema: `{"properties": {"Site": {}}, "primaryIdentifier": ["/properties/Site"]}`, says: "lacks one of the handlers"},
	} {
		w, r := registryWorld(t)
		r.refusal = c.refusal
		if c.schema != "" {
			r.schemas[monitorType] = []byte(c.schema)
		}
		w.failed(w.deploy(resources(object{"A": showing("a"), "M": c.resource})), calls(), warns("M", c.says))
	}
	w, r := registryWorld(t)
	r.refusal = errors.New("denied")
	w.failed(w.deploy(one("M", sound)), warns("M", "can't be looked up", "denied"), silent("did you mean"))
}

func TestAWriteOnlySecretOfARegisteredTypeIsNeededForEveryUpdate(t *testing.T) {
	w, _ := registryWorld(t)
	at := func(threshold int) object {
		return with(hidden(nil, nil), one("M", monitor(object{"Site": "a", "Threshold": threshold, "ApiKey": ref("Password")})))
	}
	w.succeeded(w.deployWith(at(1), password(firstPassword)))
	w.editUnderSidecar(func(rec *state.Record) { rec.Resources["M"].ProvisionedBy = string(provider.RouteCloudControl) })
	w.succeeded(w.deployWith(at(3), nil))
	same(w, "the key", any(firstPassword), lastCall(w, "update M").properties["ApiKey"])

	w.editUnderSidecar(func(rec *state.Record) { rec.Resources["M"].ProvisionedBy = string(provider.RouteCloudControl) })
	w.editSidecar(func(c *state.Sidecar) { delete(c.Next.Masked, "M."+plan.SealedValues) })
	w.failed(w.deployWith(at(2), nil), warns("M", "AWS never gives it back"))
}
