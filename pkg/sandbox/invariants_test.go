package sandbox

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	cctypes "github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	cc "github.com/slipway-cdk/slipway/pkg/providers/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/resource/livemodel"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

var everyType = flag.Bool("every-type", false, "sweep all Cloud Control types, which takes minutes, and not one in sweepStride")

const sweepStride = 50

// adjustments override generated values that violate a constraint between properties. A null removes the value.
var adjustments = map[string]string{
	"AWS::Bedrock::Flow":                             `{"Definition":null}`,
	"AWS::CloudFormation::StackSet":                  `{"TemplateBody":null}`,
	"AWS::CloudFront::Distribution":                  `{"DistributionConfig/ViewerCertificate":null}`,
	"AWS::EC2::Subnet":                               `{"CidrBlock":"10.0.0.0/24"}`,
	"AWS::EC2::VPC":                                  `{"CidrBlock":"10.0.0.0/16"}`,
	"AWS::EC2::VPCCidrBlock":                         `{"CidrBlock":"10.1.0.0/16"}`,
	"AWS::ElasticLoadBalancingV2::ListenerRule":      `{"Conditions/*/Values":null}`,
	"AWS::Glue::Job":                                 `{"AllocatedCapacity":null,"MaxCapacity":null}`,
	"AWS::GuardDuty::Detector":                       `{"DataSources":null}`,
	"AWS::ImageBuilder::InfrastructureConfiguration": `{"ResourceTags/other":"value"}`,
	"AWS::OpenSearchService::Domain":                 `{"AIMLOptions":null}`,
	"AWS::SageMaker::Domain":                         `{"DomainSettings/RStudioServerProDomainSettings/DefaultResourceSpec/InstanceType":"system"}`,
	"AWS::SecretsManager::RotationSchedule":          `{"RotationRules/AutomaticallyAfterDays":null}`,
	"AWS::StepFunctions::StateMachineAlias":          `{"RoutingConfiguration":null}`,
}

// irreversibleProperties are those that a rollback may leave alone, because RDS neither shrinks storage nor downgrades an engine. The list
// is the test's own, so that a further property in the provider's list fails it.
var irreversibleProperties = map[string][]string{
	"AWS::RDS::DBCluster":  {"AllocatedStorage", "EngineVersion"},
	"AWS::RDS::DBInstance": {"AllocatedStorage", "EngineVersion"},
}

// The test uses the real Cloud Control provider to manage a resource of each type, with every property set. Each operation must either have
// the correct result, or fail in a way that the plan has warned about.
func TestEveryCloudControlTypeKeepsTheLifecycleInvariants(t *testing.T) {
	sample.Slow(t)
	s := newHarness(t, Options{}).s
	counts := tally{}
	for i, name := range schema.Names() {
		if !*everyType && (uint64(i)+sample.Seed(t))%sweepStride != 0 || !cc.Provisionable(name) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			counts["types"]++
			if handlers[name].readError != "" {
				counts["types that need their SDK provider, because Cloud Control can't read them"]++
				return
			}
			newInvariantCheck(newSubject(t, s, name, i), counts).all()
		})
	}
	counts.log(t)
}

// invariantCheck checks, for one resource, the rules that every create, update and delete must follow. Every check starts from the same
// properties.
type invariantCheck struct {
	*subject
	counts    tally
	generator full
	declared  map[string]any
	initial   map[string]any
}

func newInvariantCheck(r *subject, counts tally) invariantCheck {
	c := invariantCheck{subject: r, counts: counts, generator: full{minimal{r.typ, rand.New(rand.NewPCG(3, uint64(crc32.ChecksumIEEE([]byte(r.typ.Name)))))}}}
	c.declared = c.generator.fields(&r.typ.Definition, nil)
	adjust(r.t, c.declared, adjustments[r.typ.Name])
	r.create(c.declared)
	c.initial = r.stored()
	// Simulate a resource that was migrated from CloudFormation by adding CloudFormation's stack-name tag, if the schema allows it.
	tagged := format.Clone(c.initial)
	switch tags := tagged[r.typ.TagProperty].(type) {
	case map[string]any:
		tags["aws:cloudformation:stack-name"] = "old"
	case []any:
		tagged[r.typ.TagProperty] = append(tags, map[string]any{"Key": "aws:cloudformation:stack-name", "Value": "old"})
	}
	if p := r.typ.Properties[r.typ.TagProperty]; p != nil && c.generator.valid(p, tagged[r.typ.TagProperty]) {
		c.initial = tagged
	}
	return c
}

// adjust applies overrides to a model. The text is a JSON object that maps paths to values. A null removes the value at that path.
func adjust(t *testing.T, model map[string]any, text string) {
	t.Helper()
	values, err := decodeObject(cmp.Or(text, "{}"))
	if err != nil {
		t.Fatal(err)
	}
	for path, value := range values {
		if value == nil {
			remove(model, strings.Split(path, "/"))
		} else {
			set(model, path, value)
		}
	}
}

func (c invariantCheck) all() {
	c.takenName()
	for _, name := range slices.Sorted(maps.Keys(c.declared)) {
		c.change(name)
		c.removal(name)
		fields, _ := c.declared[name].(map[string]any)
		for _, field := range slices.Sorted(maps.Keys(fields)) {
			c.removal(name, field)
		}
	}
}

func (c invariantCheck) takenName() {
	before := c.stored()
	c.s.clock.(*clocktest.Fake).Advance(time.Second) // Some identifiers include the creation time.
	second, err := c.run(provider.Request{Properties: c.declared})
	if err == nil && second.PhysicalID != c.id {
		c.counts["second creates: AWS generates another identifier"]++
		return
	}
	if err == nil || !provider.IsAlreadyExists(err) && !strings.Contains(err.Error(), "conflicts") {
		c.t.Fatalf("a create over a taken name returned %v, want AlreadyExists", err)
	}
	failures := []error{err}
	// Also test a create that is throttled while the resource already exists. Its error must not claim that this request created the
	// existing resource. That mistake is possible only if the identifier is derived from the properties.
	if strings.Contains(err.Error(), c.id) {
		c.failWith = cctypes.HandlerErrorCodeThrottling
		_, err = c.run(provider.Request{Properties: c.declared})
		c.failWith = ""
		failures = append(failures, err)
	}
	for _, err := range failures {
		if failure, ok := errors.AsType[*provider.Error](err); !ok || failure.PhysicalID != "" || !jsonvalue.Equal(before, c.stored()) {
			c.t.Errorf("a create over the taken name %s returned %#v, want an error that claims nothing", c.id, err)
		}
	}
	c.counts["second creates: the name is taken, and its resource is not touched"]++
}

// update works out what a plan would do for the change from previous to desired. If that is an in-place update, it runs the update. It
// reports whether the update ran and succeeded. An outcome that is acceptable without a successful update, such as a planned replacement,
// is counted in c.counts.
func (c invariantCheck) update(kind, path string, previous, desired map[string]any) bool {
	action, changes := diff.Reassess(c.typ, c.typ.Name, previous, desired)
	if action != diff.ActionUpdate {
		c.counts[kind+": the plan's action is "+string(action)]++
		return false
	}
	c.store(c.initial)
	_, err := c.run(provider.Request{Previous: previous, Properties: desired})
	failure, _ := errors.AsType[*provider.Error](err)
	conditional := slices.ContainsFunc(changes, func(change diff.PropertyChange) bool { return change.Replacement == schema.ReplaceMaybe })
	switch {
	case err == nil:
		c.expect(kind+" of "+path, previous, desired)
		return true
	case !failure.NoEffect:
		c.t.Errorf("%s of %s: got %v, want success", kind, path, err)
	case len(livemodel.Unsendable(c.typ, desired))+len(livemodel.ChangedIdentifier(c.typ, previous, desired)) > 0:
		c.counts[kind+": refused without an effect, as the plan warns"]++
	case conditional && provider.KindOf(err) == provider.KindImmutable:
		c.counts[kind+": NotUpdatable, and the plan announces a possible replacement"]++
	default:
		c.t.Errorf("%s of %s: got %v, want success or a warning in the plan", kind, path, err)
	}
	return false
}

// expect checks that the resource in the sandbox has every desired property value, apart from those that AWS can't revert.
func (c invariantCheck) expect(when string, previous, desired map[string]any, irreversible ...string) {
	lost := slices.DeleteFunc(lacking(c.stored(), desired), func(path string) bool {
		at := strings.Split(path, "/")
		// An unchanged write-only value need not be resent if the handler can't update it, or would mistake it for a change. The handler keeps the
		// old value.
		fixed := c.typ.Replacement(at) == schema.ReplaceAlways || c.typ.Replacement(at) == schema.ReplaceMaybe && handlers[c.typ.Name].replaces != nil
		was, _ := jsonvalue.At(previous, at)
		is, _ := jsonvalue.At(desired, at)
		return slices.Contains(irreversible, path) || (c.typ.IsWriteOnly(at) && fixed && jsonvalue.Equal(was, is))
	})
	if len(lost) > 0 {
		c.t.Errorf("%s: the resource lacks the desired %v", when, lost)
	}
}

func (c invariantCheck) change(name string) {
	at := []string{name}
	if c.typ.Replacement(at) == schema.ReplaceAlways {
		return
	}
	desired := jsonvalue.ReplaceIn(c.declared, at, c.generator.changed(c.declared[name], at))
	if !c.update("changes", name, c.declared, desired) {
		return
	}
	c.counts["changes: right"]++

	irreversible := irreversibleProperties[c.typ.Name]
	rollback := provider.Request{Previous: desired, Properties: c.declared, Undoing: true}
	if _, err := c.run(rollback); err != nil {
		c.t.Errorf("the rollback of %s: got %v, want success", name, err)
	}
	c.expect("the rollback of "+name, desired, c.declared, irreversible...)
	c.counts["rollbacks of an applied change: right"]++

	c.failWith = cctypes.HandlerErrorCodeGeneralServiceException
	_, err := c.run(provider.Request{Previous: c.declared, Properties: desired})
	c.failWith = ""
	if failure, ok := errors.AsType[*provider.Error](err); !ok || failure.NoEffect {
		c.t.Errorf("a failed change of %s: got %#v, want an error that needs a rollback", name, err)
	}
	if _, err := c.run(rollback); err != nil {
		c.t.Errorf("the rollback of a failed change of %s: got %v, want success", name, err)
	}
	c.expect("the rollback of a failed change of "+name, desired, c.declared, irreversible...)
	c.counts["rollbacks of a failed change: right"]++

	// Repeat the update with a template that omits the create-only fields nested in this property, as if AWS had chosen their values. That
	// update must work too.
	chosen := func(path []string) bool {
		_, inObjects := jsonvalue.Field(c.declared, path...)
		return len(path) > 1 && path[0] == name && inObjects && livemodel.CreateOnly(c.typ, path) && !c.typ.IsWriteOnly(path)
	}
	previous, _ := livemodel.Without(c.declared, nil, chosen).(map[string]any)
	desired, _ = livemodel.Without(desired, nil, chosen).(map[string]any)
	if !jsonvalue.Equal(previous, c.declared) && c.update("changes beside values that AWS chose", name, previous, desired) {
		c.counts["changes beside values that AWS chose: right"]++
	}
}

func (c invariantCheck) removal(at ...string) {
	path := strings.Join(at, "/")
	desired := format.Clone(c.declared)
	parent, _ := jsonvalue.Field(desired, at[:len(at)-1]...)
	delete(parent.(map[string]any), at[len(at)-1])
	if checkModel(c.typ, desired, nil) != nil || !c.update("removals", path, c.declared, desired) {
		return
	}
	if len(livemodel.Kept(c.typ, c.declared, desired)) > 0 {
		c.counts["removals: the plan says that the write-only value is kept"]++
		return
	}
	if resourcetype.IsDeleteOption(c.typ.Name, at[0]) {
		c.counts["removals: an option of the delete, which AWS does not store"]++
		return
	}
	defaults := format.Clone(desired)
	if err := handlers[c.typ.Name].complete(defaults); err != nil {
		c.t.Fatal(err)
	}
	now := c.stored()
	was, _ := get(c.declared, path)
	jsonvalue.Walk(was, at, func(leafPath []string, leaf any) {
		found, _ := jsonvalue.At(now, leafPath)
		_, added := jsonvalue.At(defaults, leafPath)
		// A removed property that is also an attribute may reappear, because the sandbox generates attribute values and may generate the same
		// value again.
		attribute := c.typ.Attributes[strings.Join(leafPath, ".")] != nil || c.typ.IsReadOnly(leafPath)
		if jsonvalue.Equal(found, leaf) && (len(c.patch) == 0 || !added && !attribute) && !c.isAnnounced(desired, leafPath, found) {
			c.t.Errorf("after the removal of %s the resource has %v, want it gone or a warning in the plan", path, leafPath)
		}
	})
	c.counts["removals: right"]++
}

// isAnnounced reports whether the plan says that a removed setting has a value afterwards. It may be reset to that value. It may be kept
// only if it is sent along with the reset of another field of its object, because Cloud Control gets every other removal.
func (c invariantCheck) isAnnounced(desired map[string]any, at []string, value any) bool {
	settings := provider.RemovedSettings(c.typ.Name, provider.RouteCloudControl, c.declared, desired)
	objectHasReset := slices.ContainsFunc(settings, func(s provider.RemovedSetting) bool {
		return s.Forced != nil && strings.HasPrefix(s.Path, at[0]+".")
	})

	return slices.ContainsFunc(settings, func(s provider.RemovedSetting) bool {
		path := strings.Split(s.Path, ".")
		if len(path) > len(at) || !slices.Equal(path, at[:len(path)]) {
			return false
		}
		if s.Value == nil {
			return objectHasReset
		}

		reset, _ := jsonvalue.At(s.Value, at[len(path):])
		return fmt.Sprint(reset) == fmt.Sprint(value)
	})
}
