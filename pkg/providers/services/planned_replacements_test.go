package services

import (
	"encoding/json"
	"errors"
	"iter"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/providers/coverage"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// The law: if an update ends as immutable and CloudFormation replaces the resource for it, the plan has said "may replace", or has warned
// that a replacement needs consent. CloudFormation may replace a resource for each conditionally create-only property, unless a record
// says otherwise. The sweep adds, changes and removes every property of every type that has an SDK provider.
func TestThePlanAnnouncesEachReplacementThatAnUpdateMayNeed(t *testing.T) {
	announced := 0
	for e, failure := range immutableEdits(t) {
		outcome := e.Outcome(e.path[0])
		conditional := e.described.Replacement(e.path) == schema.ReplaceMaybe && outcome == 0
		if !conditional && !outcome.MayReplace() {
			continue
		}

		if planOfEdit(t, e.Edit) == plannedUpdate && !provider.Fixed(e.Type, e.path[0]) {
			t.Errorf("%s from %v to %v is planned as a plain update, and ends with %v", e.Type, e.Before, e.After, failure)
		}
		announced++
	}

	if announced < 50 {
		t.Errorf("only %d updates have ended as immutable, so the sweep no longer reaches the providers", announced)
	}
}

// If an SDK provider refuses an update and does not pass it on to Cloud Control, the plan has refused it or has announced a replacement.
func TestThePlanHasNoPlainUpdateThatAProviderRefusesForGood(t *testing.T) {
	for e, failure := range immutableEdits(t) {
		if e.Type == "AWS::SNS::Subscription" && e.path[0] == "Region" {
			continue // The provider refuses a region other than the topic's, which is an invalid value and not an immutable property.
		}

		passedOn := e.described.Provisionable && (failure.Code == provider.CodeHandOver || failure.NoEffect)
		refused := provider.Fixed(e.Type, e.path[0]) || e.Outcome(e.path[0]) == resourcetype.AlwaysFails
		if !passedOn && !refused && planOfEdit(t, e.Edit) == plannedUpdate {
			t.Errorf("%s from %v to %v is planned as a plain update, and ends with %v", e.Type, e.Before, e.After, failure)
		}
	}
}

// The edits are cdkd's measurements of CloudFormation, and the rules of the handlers of RDS. resourcetype/outcomes.go names the sources.
func TestThePlanAgreesWithTheRecordedReplacements(t *testing.T) {
	disk := func(ebs string) string {
		return `{"BlockDeviceMappings": [{"DeviceName": "/dev/xvda", "Ebs": {` + ebs + `}}]}`
	}
	memcached := func(mode, zones string) string {
		return `{"Engine": "memcached", "AZMode": "` + mode + `", "PreferredAvailabilityZones": [` + zones + `]}`
	}
	const (
		instance     = "EC2::Instance"
		cache        = "ElastiCache::CacheCluster"
		group        = "ElastiCache::ReplicationGroup"
		resourceName = `{"PrivateDnsNameOptions": {"HostnameType": "resource-name"}}`
	)

	for _, c := range []struct {
		typeName, before, after string
		want                    plannedAs
	}{
		{instance, disk(`"VolumeSize": 8`), disk(`"VolumeSize": 10`), plannedMayReplace},
		{instance, disk(`"VolumeSize": 8`), `{}`, plannedMayReplace},
		{instance, disk(`"VolumeSize": 8`), disk(`"VolumeSize": "8", "DeleteOnTermination": false`), plannedUpdate},
		{instance, resourceName, `{}`, plannedMayReplace},
		{instance, `{}`, resourceName, plannedUpdate},
		{instance, `{"PrivateDnsNameOptions": {"HostnameType": "ip-name"}}`, resourceName, plannedUpdate},
		{instance, `{}`, `{"Tenancy": "default"}`, plannedMayReplace},
		{instance, `{"Tenancy": "default"}`, `{}`, plannedMayReplace},
		{instance, `{"InstanceType": "t3.nano", "UserData": "YQ=="}`, `{"InstanceType": "t3.micro", "UserData": "Yg=="}`, plannedUpdate},
		{instance, `{"EbsOptimized": false}`, `{"EbsOptimized": true, "AdditionalInfo": "a"}`, plannedUpdate},
		{instance, `{}`, `{"PropagateTagsToVolumeOnCreation": true}`, plannedUpdate},
		{"EC2::NatGateway", `{}`, `{"AvailabilityZoneAddresses": [{"AvailabilityZone": "a", "AllocationIds": ["e"]}]}`, plannedMayReplace},
		{"EC2::Subnet", `{"Ipv6CidrBlock": "2001:db8::/64"}`, `{"Ipv6CidrBlock": "2001:db8:0:1::/64"}`, plannedUpdate},
		{"EC2::VPC", `{"InstanceTenancy": "default"}`, `{"InstanceTenancy": "dedicated"}`, plannedMayReplace},
		{"EC2::VPC", `{"InstanceTenancy": "dedicated"}`, `{"InstanceTenancy": "default"}`, plannedUpdate},
		{"ECS::Service", `{"LaunchType": "EC2"}`, `{"LaunchType": "EXTERNAL"}`, plannedMayReplace},
		{"ECS::Service", `{"LaunchType": "EXTERNAL"}`, `{}`, plannedUpdate},
		{"ECS::Service", `{"CapacityProviderStrategy": [{"CapacityProvider": "FARGATE"}]}`, `{"LaunchType": "FARGATE"}`, plannedUpdate},

		{cache, memcached("single-az", `"1b"`), memcached("single-az", `"1c"`), plannedMayReplace},
		{cache, memcached("single-az", `"1a"`), `{"Engine": "memcached", "AZMode": "single-az"}`, plannedMayReplace},
		{cache, `{"Engine": "memcached", "AZMode": "single-az"}`, `{"Engine": "memcached"}`, plannedMayReplace},
		{cache, memcached("cross-az", `"1a", "1b", "1c"`), memcached("cross-az", `"1a", "1c"`), plannedUpdate},
		{cache, memcached("cross-az", `"1a", "1b"`), `{"Engine": "memcached"}`, plannedUpdate},
		{cache, memcached("single-az", `"1a"`), `{"Engine": "memcached", "PreferredAvailabilityZones": ["1a"]}`, plannedUpdate},
		{cache, `{"NumCacheNodes": 2, "PreferredAvailabilityZone": "1a"}`, `{"NumCacheNodes": 1, "PreferredAvailabilityZone": "1b"}`, plannedUpdate},
		{group, `{"NumNodeGroups": 1}`, `{"NumNodeGroups": 2}`, plannedMayReplace},
		{group, `{"Engine": "redis", "ReplicasPerNodeGroup": 1}`, `{"Engine": "valkey", "ReplicasPerNodeGroup": 2}`, plannedUpdate},
		{group, `{"AuthToken": "first"}`, `{"AuthToken": "second"}`, plannedUpdate},

		{"RDS::DBInstance", `{"Engine": "mysql"}`, `{"Engine": "mariadb"}`, plannedMayReplace},
		{"RDS::DBInstance", `{"Engine": "oracle-ee"}`, `{"Engine": "oracle-ee-cdb"}`, plannedUpdate},
		{"RDS::DBInstance", `{"AvailabilityZone": "1a"}`, `{"AvailabilityZone": "1b"}`, plannedMayReplace},
		{"RDS::DBInstance", `{"AvailabilityZone": "1a"}`, `{"MultiAZ": true}`, plannedUpdate},
		{"RDS::DBInstance", `{"PerformanceInsightsKMSKeyId": "a"}`, `{"PerformanceInsightsKMSKeyId": "b"}`, plannedMayReplace},
		{"RDS::DBInstance", `{}`, `{"PerformanceInsightsKMSKeyId": "b"}`, plannedUpdate},
		{"RDS::DBCluster", `{"Engine": "aurora-mysql"}`, `{"Engine": "aurora-postgresql"}`, plannedMayReplace},
		{"RDS::DBCluster", `{"Engine": "aurora"}`, `{"Engine": "aurora-mysql"}`, plannedUpdate},
		{"RDS::DBCluster", `{"MasterUsername": "a"}`, `{"MasterUsername": "b", "EnableHttpEndpoint": true}`, plannedUpdate},

		// https://github.com/go-to-k/cdkd/blob/4443b7159a52821e2406f27b2b2348f3e12b8626/src/analyzer/replacement-rules/evidence-fsx.ts
		{
			"FSx::FileSystem", `{"LustreConfiguration": {"PerUnitStorageThroughput": 50}}`,
			`{"LustreConfiguration": {"PerUnitStorageThroughput": 100}}`, plannedUpdate,
		},
	} {
		e := resourcetype.Edit{Type: "AWS::" + c.typeName, Before: sdktest.Object(c.before), After: sdktest.Object(c.after)}
		if got := planOfEdit(t, e); got != c.want {
			t.Errorf("%s from %s to %s is planned as %s, want %s", c.typeName, c.before, c.after, got, c.want)
		}
	}
}

func TestAnotherKeyOfPerformanceInsightsIsLeftToTheHandler(t *testing.T) {
	req := updating("AWS::RDS::DBInstance", "d", `{"PerformanceInsightsKMSKeyId": "a"}`, `{"PerformanceInsightsKMSKeyId": "b"}`)
	runScript(t, req, provider.KindImmutable)
}

func TestALargerDiskIsLeftToTheHandler(t *testing.T) {
	disk := func(size string) string {
		return `{"BlockDeviceMappings": [{"DeviceName": "/dev/xvda", "Ebs": {"VolumeSize": ` + size + `}}]}`
	}

	runScript(t, updating("AWS::EC2::Instance", "i-1", disk("8"), disk("20")), provider.KindImmutable)
}

type plannedAs string

const (
	plannedUpdate      plannedAs = "a plain update"
	plannedMayReplace  plannedAs = "an update that may need a replacement"
	plannedReplacement plannedAs = "a replacement"
)

// planOfEdit plans an edit of a resource that its SDK provider has created, unless that provider lacks one of its properties. The user has
// given no consent.
func planOfEdit(t *testing.T, e resourcetype.Edit) plannedAs {
	t.Helper()
	source, err := json.Marshal(map[string]any{"Resources": map[string]any{"R": map[string]any{"Type": e.Type, "Properties": e.After}}})
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := template.Parse(source)
	if err != nil {
		t.Fatal(err)
	}

	described, _ := schema.Lookup(e.Type)
	registry := provider.Registry{
		Direct: map[string]provider.Provider{e.Type: provider.Named{}}, CloudControl: provider.Named{},
		Provisionable: func(string) bool { return described.Provisionable }, Unhandled: coverage.Load().Unhandled,
		Identifier: func(provider.Request) string { return "r" },
	}
	_, created, _ := registry.For(e.Type, "", provider.Given(e.Type, e.Before))
	_, updated, _ := registry.For(e.Type, created, provider.Given(e.Type, e.After))
	result, diags := diff.Compute(diff.Input{
		Record:   &state.Record{Resources: map[string]*state.Resource{"R": {ResourceType: e.Type, PhysicalID: "r", Properties: e.Before}}},
		Template: parsed, ServiceDecides: func(string, map[string]any) bool { return updated == provider.RouteCloudControl },
	})
	if len(result.Changes) != 1 {
		t.Fatalf("%s from %v to %v has the changes %v: %v", e.Type, e.Before, e.After, result.Changes, diags)
	}

	warned := slices.ContainsFunc(diags, func(d diag.Diagnostic) bool { return strings.Contains(d.Summary, "may need a replacement") })
	switch change := result.Changes[0]; {
	case change.Action == diff.ActionReplace:
		return plannedReplacement
	case change.MayReplace || warned:
		return plannedMayReplace
	}
	return plannedUpdate
}

// immutableEdits yields the swept edits that an SDK provider refuses, or leaves to Cloud Control, before its first write.
func immutableEdits(t *testing.T) iter.Seq2[sweptEdit, *provider.Error] {
	// These providers decide after a read.
	reads := map[string]string{"DescribeServices": `{"services": [{"status": "ACTIVE", "launchType": "MANAGED_INSTANCES"}]}`}
	respond := func(r *http.Request, _ string) (int, string) {
		if response := reads[awsmiddleware.GetOperationName(r.Context())]; response != "" {
			return http.StatusOK, response
		}
		return http.StatusBadRequest, ""
	}

	return func(yield func(sweptEdit, *provider.Error) bool) {
		for _, set := range All() {
			for _, c := range set.Coverage() {
				p := sdktest.Provider(t, set, c.Type, clocktest.NewFake(time.Now()), respond)
				described, _ := schema.Lookup(c.Type)
				for _, e := range sweptEditsOf(described) {
					_, err := p.Update(t.Context(), provider.Request{
						Type: c.Type, Account: "123456789012", Region: "eu-west-1", PhysicalID: "r", Previous: e.Before, Properties: e.After,
					})
					failure, failed := errors.AsType[*provider.Error](err)
					if failed && failure.Kind == provider.KindImmutable && !yield(e, failure) {
						return
					}
				}
			}
		}
	}
}

// sweptEdit is an edit of the value at one path.
type sweptEdit struct {
	resourcetype.Edit
	described *schema.Type
	path      []string
}

// sweptEditsOf adds, changes and removes each top-level property, and each nested one of which the schema says that it may replace.
func sweptEditsOf(described *schema.Type) (edits []sweptEdit) {
	paths := slices.Concat(slices.Collect(maps.Keys(described.Properties)), described.ConditionalCreateOnly)
	for path, verdict := range described.Replacements {
		if verdict == schema.ReplaceMaybe {
			paths = append(paths, path)
		}
	}

	for _, joined := range collections.SortUnique(paths) {
		path := strings.Split(joined, "/")
		with := func(variant int) map[string]any {
			value := sweptValue(described, described.At(path), variant, 3)
			for _, step := range slices.Backward(path[1:]) {
				if step == "*" {
					value = []any{value}
				} else {
					value = map[string]any{step: value}
				}
			}
			return map[string]any{path[0]: value}
		}

		for _, pair := range [][2]map[string]any{{{}, with(0)}, {with(0), with(1)}, {with(1), with(0)}, {with(1), {}}} {
			edits = append(edits, sweptEdit{resourcetype.Edit{Type: described.Name, Before: pair[0], After: pair[1]}, described, path})
		}
	}
	return edits
}

// sweptValue returns one of two different values of a property's kind. Objects have all of their fields, down to the given depth.
func sweptValue(described *schema.Type, p *schema.Property, variant, depth int) any {
	switch {
	case p == nil || depth == 0:
	case len(p.Enum) > 1:
		return p.Enum[variant]
	case p.Kind == schema.KindBoolean:
		return variant == 1
	case p.Kind == schema.KindInteger, p.Kind == schema.KindNumber:
		return json.Number([]string{"1", "2"}[variant])
	case p.Kind == schema.KindList:
		return []any{sweptValue(described, p.Elem, variant, depth)}
	case p.Kind == schema.KindObject:
		fields := map[string]any{}
		for name, field := range described.Definitions[p.Ref].Properties {
			fields[name] = sweptValue(described, field, variant, depth-1)
		}
		return fields
	}
	return []string{"first", "second"}[variant]
}
