package jsonapi

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	"github.com/google/go-cmp/cmp"
)

// onWire has the parts of a request that a service sees.
type onWire struct {
	Method, Scheme, Host, Path string
	Query                      map[string][]string
	ContentType, Target, Token string
	// Scope is the credential scope of the signature, without its date.
	Scope string
	Body  any
}

// wiretap is an HTTP client that keeps the last request and sends nothing.
type wiretap struct {
	t    *testing.T
	last onWire
}

var signature = regexp.MustCompile(`^AWS4-HMAC-SHA256 Credential=key/\d{8}/(\S+), SignedHeaders=(\S+), Signature=[0-9a-f]{64}$`)

func (w *wiretap) Do(r *http.Request) (*http.Response, error) {
	signed := signature.FindStringSubmatch(r.Header.Get("Authorization"))
	if signed == nil {
		w.t.Fatalf("the signature is %q", r.Header.Get("Authorization"))
	}
	for _, name := range []string{"content-type", "x-amz-date", "x-amz-security-token", "x-amz-target"} {
		if r.Header.Get(name) != "" && !slices.Contains(strings.Split(signed[2], ";"), name) {
			w.t.Errorf("the header %s is not signed", name)
		}
	}
	w.last = onWire{
		Method: r.Method, Scheme: r.URL.Scheme, Host: r.URL.Host, Path: r.URL.EscapedPath(), Query: r.URL.Query(), Scope: signed[1],
		ContentType: r.Header.Get("Content-Type"), Target: r.Header.Get("X-Amz-Target"), Token: r.Header.Get("X-Amz-Security-Token"),
	}
	if r.Body != nil {
		if raw, err := io.ReadAll(r.Body); err != nil || len(raw) > 0 && json.Unmarshal(raw, &w.last.Body) != nil {
			w.t.Errorf("the body is %q: %v", raw, err)
		}
	}
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(strings.NewReader("{}")), Request: r}, nil
}

// twin pairs an input with the SDK call that sends the same input.
type twin struct {
	operation, input string
	sdk              func(ctx context.Context, cfg aws.Config, input string) error
}

func through[C, In, Out, O any](client func(aws.Config, ...func(*O)) C, call func(C, context.Context, *In, ...func(*O)) (*Out, error)) func(context.Context, aws.Config, string) error {
	return func(ctx context.Context, cfg aws.Config, input string) error {
		in := new(In)
		decoder := json.NewDecoder(strings.NewReader(input))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(in); err != nil {
			return err
		}
		_, err := call(client(cfg), ctx, in)
		return err
	}
}

// compare sends the same input through this package's client and the SDK's client, and compares the requests.
func (w twin) compare(t *testing.T, cfg aws.Config, m *model) {
	t.Helper()
	tap := &wiretap{t: t}
	cfg.HTTPClient, cfg.Credentials = tap, credentials.NewStaticCredentialsProvider("key", "secret", "session")
	if err := w.sdk(t.Context(), cfg, w.input); err != nil {
		t.Fatal(err)
	}
	want := tap.last
	tap.last = onWire{}
	var in Doc
	if err := json.Unmarshal([]byte(w.input), &in); err != nil {
		t.Fatal(err)
	}
	client := New(cfg, "")
	client.model = m
	if _, err := client.Call(t.Context(), w.operation, in); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, tap.last); diff != "" {
		t.Errorf("%s differs (-SDK +jsonapi):\n%s", w.operation, diff)
	}
}

const repository = `"RepositoryName": "shop/web"`

var ecrTwins = []twin{
	{"CreateRepository", `{` + repository + `, "ImageTagMutability": "IMMUTABLE", "ImageScanningConfiguration": {"ScanOnPush": true},
		"EncryptionConfiguration": {"EncryptionType": "KMS", "KmsKey": "k"}, "Tags": [{"Key": "a", "Value": "<é \"&\">"}, {"Key": "b", "Value": ""}]}`,
		through(ecr.NewFromConfig, (*ecr.Client).CreateRepository)},
	{"DeleteLifecyclePolicy", `{` + repository + `}`, through(ecr.NewFromConfig, (*ecr.Client).DeleteLifecyclePolicy)},
	{"DeleteRepository", `{` + repository + `, "Force": true}`, through(ecr.NewFromConfig, (*ecr.Client).DeleteRepository)},
	{"DeleteRepositoryPolicy", `{` + repository + `}`, through(ecr.NewFromConfig, (*ecr.Client).DeleteRepositoryPolicy)},
	{"DescribeRepositories", `{}`, through(ecr.NewFromConfig, (*ecr.Client).DescribeRepositories)},
	{"DescribeRepositories", `{"RepositoryNames": ["a", "b"], "MaxResults": 1000}`, through(ecr.NewFromConfig, (*ecr.Client).DescribeRepositories)},
	{"GetLifecyclePolicy", `{` + repository + `}`, through(ecr.NewFromConfig, (*ecr.Client).GetLifecyclePolicy)},
	{"GetRepositoryPolicy", `{` + repository + `}`, through(ecr.NewFromConfig, (*ecr.Client).GetRepositoryPolicy)},
	{"ListTagsForResource", `{"ResourceArn": "arn"}`, through(ecr.NewFromConfig, (*ecr.Client).ListTagsForResource)},
	{"PutImageScanningConfiguration", `{` + repository + `, "ImageScanningConfiguration": {"ScanOnPush": true}}`,
		through(ecr.NewFromConfig, (*ecr.Client).PutImageScanningConfiguration)},
	{"PutImageTagMutability", `{` + repository + `, "ImageTagMutability": "MUTABLE", "ImageTagMutabilityExclusionFilters": []}`,
		through(ecr.NewFromConfig, (*ecr.Client).PutImageTagMutability)},
	{"PutLifecyclePolicy", `{` + repository + `, "LifecyclePolicyText": "{\"rules\": []}"}`, through(ecr.NewFromConfig, (*ecr.Client).PutLifecyclePolicy)},
	{"SetRepositoryPolicy", `{` + repository + `, "PolicyText": "{}", "RegistryId": "012345678901"}`, through(ecr.NewFromConfig, (*ecr.Client).SetRepositoryPolicy)},
	{"TagResource", `{"ResourceArn": "arn", "Tags": [{"Key": "a", "Value": "1"}]}`, through(ecr.NewFromConfig, (*ecr.Client).TagResource)},
	{"UntagResource", `{"ResourceArn": "arn", "TagKeys": ["a"]}`, through(ecr.NewFromConfig, (*ecr.Client).UntagResource)},
}

// The test uses ECR, because it is the only service that has both a file in models/ and an SDK client among this module's dependencies.
func TestAWSJSONRequestsEqualThoseOfTheSDK(t *testing.T) {
	for operation := range modelOf("ecr").Operations {
		if !slices.ContainsFunc(ecrTwins, func(w twin) bool { return w.operation == operation }) {
			t.Errorf("%s is not compared with the SDK", operation)
		}
	}
	for _, w := range ecrTwins {
		w.compare(t, aws.Config{Region: "eu-west-1"}, modelOf("ecr"))
	}
}

// variant is a source of configuration that chooses FIPS and dual-stack endpoints.
type variant struct{ fips, dualStack bool }

func (v variant) GetUseFIPSEndpoint(context.Context) (aws.FIPSEndpointState, bool, error) {
	return aws.FIPSEndpointStateEnabled, v.fips, nil
}

func (v variant) GetUseDualStackEndpoint(context.Context) (aws.DualStackEndpointState, bool, error) {
	return aws.DualStackEndpointStateEnabled, v.dualStack, nil
}

func TestEndpointsAndSigningScopesEqualThoseOfTheSDK(t *testing.T) {
	for _, region := range []string{"us-east-1", "ap-southeast-4", "cn-north-1", "us-gov-west-1"} {
		for _, v := range []variant{{}, {fips: true}, {dualStack: true}, {fips: true, dualStack: true}} {
			ecrTwins[0].compare(t, aws.Config{Region: region, ConfigSources: []any{v}}, modelOf("ecr"))
		}
	}
	ecrTwins[0].compare(t, aws.Config{Region: "eu-west-1", BaseEndpoint: new("https://proxy.example:8443")}, modelOf("ecr"))
}

// None of the restJson1 services in models/ has an SDK client among the dependencies, so this test brings its own model of EventBridge
// Scheduler.
func TestRESTJSONRequestsEqualThoseOfTheSDK(t *testing.T) {
	arn := member{Shape: "string", Location: "uri", LocationName: "ResourceArn"}
	query := func(shape, name string) member {
		return member{Shape: shape, Location: "querystring", LocationName: name}
	}
	structure := func(members map[string]member) shape { return shape{Type: "structure", Members: members} }
	m := &model{
		ID: "Scheduler", Signing: "scheduler", Endpoints: map[string]string{"aws": "https://scheduler.{region}.amazonaws.com"},
		Operations: map[string]operation{
			"GetSchedule": {"GET", "/schedules/{Name}", "Get"}, "ListSchedules": {"GET", "/schedules", "List"},
			"TagResource": {"POST", "/tags/{ResourceArn}", "Tagging"}, "UntagResource": {"DELETE", "/tags/{ResourceArn}", "Untagging"},
		},
		Shapes: map[string]shape{
			"Get":       structure(map[string]member{"Name": {Shape: "string", Location: "uri"}, "GroupName": query("string", "groupName")}),
			"List":      structure(map[string]member{"MaxResults": query("number", ""), "NextToken": query("string", "")}),
			"Tagging":   structure(map[string]member{"ResourceArn": arn, "Tags": {Shape: "Tags"}}),
			"Untagging": structure(map[string]member{"ResourceArn": arn, "TagKeys": query("Keys", "")}),
			"Tag":       structure(map[string]member{"Key": {Shape: "string"}, "Value": {Shape: "string"}}),
			"Tags":      {Type: "list", Item: "Tag"}, "Keys": {Type: "list", Item: "string"},
		},
	}
	const group = `"ResourceArn": "arn:aws:scheduler:eu-west-1:123456789012:schedule-group/a"`
	for _, w := range []twin{
		{"GetSchedule", `{"Name": "a b+c/é%?", "GroupName": "x&y=z"}`, through(scheduler.NewFromConfig, (*scheduler.Client).GetSchedule)},
		{"ListSchedules", `{"MaxResults": 100, "NextToken": "a+b/c=="}`, through(scheduler.NewFromConfig, (*scheduler.Client).ListSchedules)},
		{"TagResource", `{` + group + `, "Tags": [{"Key": "a", "Value": "1"}]}`, through(scheduler.NewFromConfig, (*scheduler.Client).TagResource)},
		{"UntagResource", `{` + group + `, "TagKeys": ["b c", "a,d"]}`, through(scheduler.NewFromConfig, (*scheduler.Client).UntagResource)},
	} {
		w.compare(t, aws.Config{Region: "eu-west-1"}, m)
	}
}
