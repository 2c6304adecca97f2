//go:build outsidedata

package sandbox

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	cc "github.com/slipway-cdk/slipway/pkg/providers/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// liveRecord is a resource that was recorded on AWS.
type liveRecord struct {
	Record, Type, ReadBy string
	Declared, Live       map[string]any
}

// liveExceptions lists the types whose recorded model fails validation against the embedded schema, regardless of the patch. Each entry
// has a substring of the expected error, and the reason.
var liveExceptions = map[string]struct{ problem, reason string }{
	"AWS::CloudFront::Distribution": {"[DefaultCacheBehavior] not found", "the record lacks a required property"},
	"AWS::Cognito::UserPool":        {"takes at most 20 characters", "the name of a built-in attribute is longer than the schema allows"},
	"AWS::DynamoDB::GlobalTable":    {"GlobalTableSettingsReplicationMode: must be one of", "AWS returns a value that the schema lacks"},
	"AWS::ImageBuilder::Component":  {"SupportedOsVersions: needs at least", "AWS returns an invalid empty list at a create-only path"},
	"AWS::Lambda::Function":         {"[Code] not found", "the record lacks a required property"},

	"AWS::AutoScaling::AutoScalingGroup":      {"extraneous key [ResourceId]", "AWS returns fields that the schema lacks; the type has an SDK provider"},
	"AWS::CE::AnomalySubscription":            {"Subscribers/*/Status", readOnlyInList},
	"AWS::DynamoDB::Table":                    {"[KeySchema] not found", "the record lacks a required property"},
	"AWS::EC2::Volume":                        {"iops is not supported", "the test changes the zone, which no volume can"},
	"AWS::KinesisFirehose::DeliveryStream":    {"[CatalogConfiguration] not found", "AWS does not return a required create-only field"},
	"AWS::Logs::LogGroup":                     {"RetentionInDays: must be one of", "AWS returns a value that the schema lacks"},
	"AWS::Redshift::Cluster":                  {"[ClusterType] not found", "the record lacks a required property"},
	"AWS::Route53Resolver::FirewallRuleGroup": {"FirewallRules/*/FirewallThreatProtectionId", readOnlyInList},
	"AWS::SQS::Queue":                         {"DelaySeconds: must be a whole number", "the record has a value of the wrong type"},
	"AWS::StepFunctions::StateMachine":        {"extraneous key [CreatedAt]", "the record has a field that the schema lacks"},
}

// changedByHand has the records that were taken after somebody had changed a property. Such a read is no baseline, so it is drift.
var changedByHand = map[string][]string{
	"AWS__Events__Rule.MatrixRuleF1E32BBB.drifted":   {"State"},
	"AWS__Lambda__EventSourceMapping.QueueTrigger":   {"BatchSize"},
	"AWS__Lambda__Function.MatrixFn0598BE1E.drifted": {"MemorySize"},
	"AWS__Logs__LogGroup.MatrixLogsDDD521D9.drifted": {"RetentionInDays"},
	"AWS__SQS__Queue.MatrixQueueEEAE6F08.drifted":    {"VisibilityTimeout"},
	"AWS__SQS__Queue.WorkQueue":                      {"VisibilityTimeout"},
}

// readOnlyInList: the sandbox compares the models, and so refuses a new list without the read-only fields of the old items. The only report
// of this error on AWS is about the path of a patch operation (carina-rs/carina#806). Copying the fields could give an item another's ID.
const readOnlyInList = "no record shows whether AWS wants the read-only fields of a list's items back"

// Each resource starts with properties that were recorded from the real Cloud Control. The resource must show no changes and no drift. The
// sandbox must accept a patch that adds a tag, and a patch for each property that the resource's template declares.
func TestRecordedLiveModelsCanBeUpdated(t *testing.T) {
	data := outsidedata.LiveModels(t)
	s := newHarness(t, Options{}).s
	counts := tally{}
	excepted := map[string]bool{}
	for line := range bytes.Lines(data) {
		var record liveRecord
		if err := format.Unmarshal(line, &record); err != nil {
			t.Fatal(err)
		}
		if record.ReadBy == "service" {
			continue
		}
		counts["records"]++
		err := record.check(newSubject(t, s, record.Type, counts["records"]), counts)
		switch exception := liveExceptions[record.Type]; {
		case err == nil:
			counts["records that pass"]++
		case exception.problem != "" && strings.Contains(err.Error(), exception.problem):
			counts["exceptions: "+record.Type+": "+exception.reason]++
			excepted[record.Type] = true
		default:
			t.Errorf("%s: unexpected error: %v", record.Record, err)
		}
	}
	if counts["records"] == 0 || len(excepted) != len(liveExceptions) {
		t.Errorf("%d records need the exceptions %v, want all %d to be needed", counts["records"], excepted, len(liveExceptions))
	}
	counts.log(t)
}

// install stores the resource in the sandbox, with the properties that were recorded on AWS.
func (record liveRecord) install(r *subject) error {
	r.id = identifierOf(r.typ, record.Live)
	row := resourceRow{
		account: r.caller.Account, region: r.caller.scopeOf(record.Type), typeName: record.Type, identifier: r.id, direct: r.id,
		route: routeCloudControl, model: record.Live,
	}
	return r.s.db.update(r.t.Context(), func(tx *tx) error {
		_, err := row.insert(tx, r.typ, nil, r.s.relations)
		return err
	})
}

func (record liveRecord) check(r *subject, counts tally) error {
	for _, path := range r.typ.PrimaryIdentifier {
		if !present(record.Live, path) {
			set(record.Live, path, cmp.Or(getString(record.Declared, path), "unrecorded"))
		}
	}
	for name := range record.Live {
		// The schema lacks some recorded fields. Either the recording tool added them from the service's API, or AWS has since removed them from
		// the schema.
		if r.typ.At([]string{name}) == nil {
			counts["fields that are left out, because the schema lacks them: "+record.Type+" "+name]++
			delete(record.Live, name)
		}
	}
	if err := record.install(r); err != nil {
		return err
	}
	declared := collections.Merge(record.Declared)
	read, err := r.run(provider.Request{Previous: declared, Properties: declared})
	if err != nil || read.Observed == nil || len(r.patch) > 0 {
		return errors.Join(err, fmt.Errorf("an update without changes sent %v and warned %q, want only a read", r.patch, read.Warning))
	}
	entry := &state.Resource{ResourceType: record.Type, ProvisionedBy: "cc-api", Properties: declared, ObservedProperties: read.Observed}
	drift.AfterCreate(entry, nil)
	if action, changes := diff.Reassess(r.typ, record.Type, entry.Properties, format.Clone(declared)); action != diff.ActionNone {
		return fmt.Errorf("a second deploy has the changes %v, want none", changes)
	}
	if found, _ := (drift.Subject{Resource: entry}).Compare(public(r.typ, record.Live)); !slices.Equal(drift.Properties(found), changedByHand[record.Record]) {
		return fmt.Errorf("the drift is %v, want it in %v", found, changedByHand[record.Record])
	}
	counts["records without changes and drift"]++

	g := full{minimal{r.typ, rand.New(rand.NewPCG(4, 4))}}
	declared = cc.Coerce(record.Type, declared)
	edits := map[string]map[string]any{"a new tag": diff.WithStackTags(r.typ, declared, map[string]string{"team": "data"})}
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		edits[name] = jsonvalue.ReplaceIn(declared, []string{name}, g.changed(declared[name], []string{name}))
	}
	for _, name := range slices.Sorted(maps.Keys(edits)) {
		action, changes := diff.Reassess(r.typ, record.Type, declared, edits[name])
		if action != diff.ActionUpdate {
			continue
		}
		r.store(record.Live)
		_, err := r.run(provider.Request{Previous: declared, Properties: edits[name]})
		switch {
		case provider.KindOf(err) == provider.KindImmutable && changes[0].Replacement == schema.ReplaceMaybe:
			counts["patches that lead to an announced replacement"]++
		case err != nil:
			return fmt.Errorf("changing %s: %w", name, err)
		case len(r.patch) == 0:
			return fmt.Errorf("changing %s sent nothing, want a patch", name)
		default:
			counts["patches that are accepted"]++
		}
	}
	return nil
}
