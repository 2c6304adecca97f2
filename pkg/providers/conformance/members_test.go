package conformance

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// unobserved lists the nested fields that this test can't check, grouped by the reason. The provider does not send them during the test's
// create, whose fake service returns only empty responses.
var unobserved = map[string][]string{
	"put after a read": {
		"ApiGateway::Stage AccessLogSetting", "ApiGateway::Stage MethodSettings", "AutoScaling::AutoScalingGroup MetricsCollection",
		"CertificateManager::Certificate DomainValidationOptions.HostedZoneId", "CertificateManager::Certificate DomainValidationOptions.DomainName",
		"Kinesis::Stream StreamEncryption", "KinesisAnalyticsV2::ApplicationCloudWatchLoggingOption CloudWatchLoggingOption",
		"DynamoDB::Table StreamSpecification.ResourcePolicy", "DynamoDB::Table StreamSpecification.Tags",
		"DynamoDB::GlobalTable Replicas.ReplicaStreamSpecification",
	},
	"needs a value that fits the rest": {
		"CodeBuild::Project BuildBatchConfig.BatchReportMode", "DynamoDB::GlobalTable Replicas.Region", "DynamoDB::GlobalTable Replicas.GlobalSecondaryIndexes",
		"EC2::SecurityGroup SecurityGroupIngress.SourceSecurityGroupOwnerId", "SecretsManager::Secret GenerateSecretString.SecretStringTemplate",
	},
	"has one value": {"EC2::LaunchTemplate TagSpecifications.ResourceType", "S3::Bucket ObjectLockConfiguration.ObjectLockEnabled"},
	"is counted": {
		"CloudFront::Distribution DistributionConfig.OriginGroups.Quantity", "CloudFront::Distribution DistributionConfig.OriginGroups.Items.Members.Quantity",
		"CloudFront::Distribution DistributionConfig.OriginGroups.Items.FailoverCriteria.StatusCodes.Quantity",
	},
	"is for updates": {"ECS::Service ForceNewDeployment"},
}

// TestEveryFieldOfAPropertyIsSentOrRouted checks that no provider silently drops a nested field of a property that it supports. For each
// field, it creates the resource twice, with two different values. Either the two creates must send different requests, or the field must
// make Slipway use Cloud Control for the resource.
func TestEveryFieldOfAPropertyIsSentOrRouted(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	excused := slices.Concat(slices.Collect(maps.Values(unobserved))...)
	unhandled := services.Unhandled()
	counts := map[string]int{}
	for _, set := range services.All() {
		l := recordWrites(set)
		for _, covered := range set.Coverage() {
			typ, _ := schema.Lookup(covered.Type)
			p := provider.Named{Provider: sdktest.Provider(t, set, typ.Name, clocktest.NewFake(time.Unix(1e9, 0)), l.respond)}
			for _, path := range nestedFields(typ, covered.Handled) {
				name := strings.TrimPrefix(typ.Name, "AWS::") + " " + strings.Join(path, ".")
				alone := map[string]any{path[0]: sample{Type: typ}.value(typ.Properties[path[0]], nil, path[1:])}
				routed := len(unhandled(typ.Name, provider.Given(typ.Name, alone))) > 0
				sent := slices.ContainsFunc(baseProperties(cases, typ.Name, path[0]), func(base any) bool { return l.sends(t, p, typ, base, path) })
				switch {
				case sent && routed:
					t.Errorf("%s is sent, and need not go to Cloud Control: take it out of Unsent in package resourcetype", name)
				case sent:
					counts["sent"]++
				case routed:
					counts["routed"]++
				case slices.ContainsFunc(excused, func(e string) bool { return strings.HasPrefix(name+".", e+".") }):
					counts["unheard"]++
				default:
					t.Errorf("%s is not sent: send it, or name it in Unsent in package resourcetype (%v)", name, l.rejections)
				}
			}
		}
	}
	t.Log(counts)
}

// baseProperties returns sets of resource properties to which the test can add a nested field. Each test case for the resource type
// contributes three sets: its initial properties, its properties after the update, and its initial properties minus the one that the last
// argument names.
func baseProperties(cases []Case, typeName, property string) (all []any) {
	for _, c := range cases {
		if c.Type != typeName {
			continue
		}
		for _, properties := range []map[string]any{c.Properties, sdk.Filled(c.Change, c.Properties), c.less([]string{property}).Properties} {
			resolved, _ := resolve(properties, func(id, _ string) (any, error) {
				return cmp.Or(map[string]string{"AWS::Region": "us-east-1"}[id], "1"), nil
			})
			all = append(all, resolved)
		}
	}
	return all
}

// recordingService is a fake service that records every request and returns an empty response.
type recordingService struct {
	calls      []string
	rejections error
}

// anyUUID matches the UUIDs that differ between two calls with the same input.
var anyUUID = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

func (l *recordingService) respond(r *http.Request, sent string) (int, string) {
	headers := r.Header.Clone()
	for _, name := range []string{"Authorization", "X-Amz-Date", "Amz-Sdk-Request", "X-Amz-Content-Sha256"} {
		headers.Del(name)
	}
	// The entries of a map are serialized in random order. Sort the characters of the request, so that two requests compare as equal
	// regardless of that order.
	letters := []byte(anyUUID.ReplaceAllString(fmt.Sprint(r.URL, headers, sent), ""))
	slices.Sort(letters)
	l.calls = append(l.calls, string(letters))
	return http.StatusOK, ""
}

// recordWrites modifies the providers of one AWS service so that they skip all reads, and returns a fake service that records their write
// requests. Each write reports success, even if the fake's empty response causes an error or a panic.
func recordWrites(set sdk.Set) *recordingService {
	l := new(recordingService)
	replace := func(step reflect.Value, call bool) {
		was := reflect.ValueOf(step.Interface())
		step.Set(reflect.MakeFunc(step.Type(), func(in []reflect.Value) (out []reflect.Value) {
			for i := range step.Type().NumOut() {
				out = append(out, reflect.Zero(step.Type().Out(i)))
			}
			if out[0].Kind() == reflect.String {
				out[0] = reflect.ValueOf("one|two|three")
			}
			if call {
				defer func() { _ = recover() }()
				err, _ := was.Call(in)[len(out)-1].Interface().(error)
				l.rejections = errors.Join(l.rejections, err)
			}
			return out
		}))
	}
	for _, kind := range reflect.ValueOf(set).FieldByName("Kinds").Seq2() {
		kind.FieldByName("Find").SetZero()
		kind.FieldByName("Stable").SetZero()
		replace(kind.FieldByName("Read"), false)
		replace(kind.FieldByName("Create"), true)
		for _, facet := range kind.FieldByName("Facets").Seq2() {
			replace(facet.FieldByName("Put"), true)
		}
	}
	return l
}

// missing matches a client's error message for a missing required field, in two formats: "X is missing" and "missing required field,
// Input.X.". The error occurs when the API requires a field that is optional in the schema.
var missing = regexp.MustCompile(`(\w+) is missing|missing required field, \S*\.(\w+)\.`)

// sends reports whether a nested field reaches the service when it is added to the base properties.
func (l *recordingService) sends(t *testing.T, p provider.Provider, typ *schema.Type, base any, path []string) bool {
	with := sample{Type: typ, required: map[string]bool{}}
	for known := -1; known < len(with.required); {
		known = len(with.required)
		var received [2][]string
		for with.nth = range 2 {
			*l = recordingService{}
			req := provider.Request{Type: typ.Name, Account: "123456789012", Region: "us-east-1", Stack: "S", LogicalID: "R", Token: "token"}
			req.Properties = with.object(&typ.Definition, base, path)
			if _, err := p.Create(t.Context(), req); err != nil {
				t.Fatal(err)
			}
			received[with.nth] = slices.Sorted(slices.Values(l.calls))
		}
		if !slices.Equal(received[0], received[1]) {
			return true
		}
		for _, found := range missing.FindAllStringSubmatch(fmt.Sprint(l.rejections), -1) {
			with.required[strings.ToLower(found[1]+found[2])] = true
		}
	}
	return false
}

// nestedFields returns the paths of the values inside properties, without list indexes.
func nestedFields(typ *schema.Type, properties []string) (paths [][]string) {
	var walk func(p *schema.Property, path []string, seen map[string]bool)
	walk = func(p *schema.Property, path []string, seen map[string]bool) {
		for p = richest(p); p.Elem != nil; {
			p = richest(p.Elem)
		}
		def := typ.Definitions[p.Ref]
		switch {
		case typ.IsReadOnly(path):
		case def == nil && len(path) > 1:
			paths = append(paths, path)
		case def != nil && !seen[p.Ref]:
			seen[p.Ref] = true
			for _, name := range slices.Sorted(maps.Keys(def.Properties)) {
				walk(def.Properties[name], append(slices.Clip(path), name), seen)
			}
			if typ.Name != "AWS::WAFv2::WebACL" { // A web ACL's statement types can nest in any order, so each type is visited only once.
				delete(seen, p.Ref)
			}
		}
	}
	for _, name := range properties {
		walk(typ.Properties[name], []string{name}, map[string]bool{})
	}
	return paths
}

// richest picks the type to test for a property that the schema allows to have several types. It prefers an object or a list of objects,
// and otherwise returns the last type.
func richest(p *schema.Property) *schema.Property {
	for i, a := range p.Alternatives {
		if a.Ref != "" || a.Elem != nil && a.Elem.Ref != "" || i == len(p.Alternatives)-1 {
			return a
		}
	}
	return p
}

// sample generates values from a schema.
type sample struct {
	*schema.Type
	// nth selects which of two sample values the field under test gets.
	nth int
	// required has the lowercase names of fields that the AWS API requires although the schema does not. They are set in every generated
	// object that has such a field.
	required map[string]bool
}

// object builds a sample value for the schema definition def. It copies base and adds the required fields that base lacks. If path is not
// empty, it also sets the nested field at that path.
func (s sample) object(def *schema.Definition, base any, path []string) map[string]any {
	out := map[string]any{}
	given, _ := base.(map[string]any)
	maps.Copy(out, given)
	for name, p := range def.Properties {
		switch {
		case len(path) > 0 && name == path[0]:
			out[name] = s.value(p, out[name], path[1:])
		case out[name] == nil && (slices.Contains(def.Required, name) || s.required[strings.ToLower(name)]):
			out[name] = sample{Type: s.Type, required: s.required}.value(p, nil, nil)
		}
	}
	return out
}

func (s sample) value(p *schema.Property, base any, path []string) any {
	switch p = richest(p); {
	case s.Definitions[p.Ref] != nil:
		return s.object(s.Definitions[p.Ref], base, path)
	case p.Kind == schema.KindList && p.Elem != nil:
		list, _ := base.([]any)
		return []any{s.value(p.Elem, append(slices.Clip(list), nil)[0], path)}
	case p.Kind == schema.KindMap && p.Elem != nil:
		return map[string]any{"key": s.value(p.Elem, nil, path)}
	case p.Kind == schema.KindBoolean:
		return s.nth == 0
	case p.Kind == schema.KindJSON || p.Kind == schema.KindMap || p.Kind == schema.KindObject:
		return []any{map[string]any{"key": "1"}, map[string]any{}}[s.nth]
	case len(p.Enum) > 1:
		return p.Enum[s.nth]
	}
	return []string{"1111", "2222"}[s.nth]
}
