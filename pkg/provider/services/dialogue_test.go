package services

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
	"github.com/slipway-cdk/slipway/pkg/provider/direct/directtest"
)

// dialogue is one operation against a service that answers as AWS does where no emulator can.
type dialogue struct {
	name, typeName string
	// id is empty for a create, and properties for a deletion.
	id, previous, properties string
	wait                     provider.WaitMode
	repeat, undoing          bool
	// calls has a line for each call: "Operation what the request holds => answer". An answer that is no document is "Code message".
	calls string
	fails provider.Kind
}

func (d dialogue) hold(t *testing.T) {
	lines := slices.Collect(strings.Lines(strings.TrimSpace(d.calls)))
	service := func(r *http.Request, sent string) (int, string) {
		called := awsmiddleware.GetOperationName(r.Context())
		if len(lines) == 0 {
			t.Fatalf("one call too many: %s %s", called, sent)
		}
		request, answer, _ := strings.Cut(strings.TrimSpace(lines[0]), " => ")
		if operation, holds, _ := strings.Cut(request, " "); operation != called || !strings.Contains(r.URL.String()+" "+sent, holds) {
			t.Fatalf("called %s %s %s\nwant %s", called, r.URL, sent, request)
		}
		if lines = lines[1:]; answer == "" || strings.ContainsAny(answer[:1], "{<") {
			return http.StatusOK, answer
		}
		code, message, _ := strings.Cut(answer, " ")
		return http.StatusBadRequest, direct.Text(map[string]any{"__type": code, "message": message})
	}
	sets, clk := All(), clock.NewFake(time.Unix(1e9, 0))
	req := provider.Request{Type: "AWS::" + d.typeName, Account: "123456789012", Region: "eu-west-1", LogicalID: "R", Token: "t", PhysicalID: d.id, Wait: d.wait, Repeat: d.repeat}
	req.Undoing = d.undoing
	req.Previous, _ = direct.Parsed(d.previous).(map[string]any)
	req.Properties, _ = direct.Parsed(d.properties).(map[string]any)
	p := directtest.Provider(t, sets[slices.IndexFunc(sets, func(s direct.Set) bool { return s.Providers(direct.Env{})[req.Type] != nil })], req.Type, clk, service)
	begin := p.Update
	if d.id == "" {
		begin = p.Create
	} else if d.properties == "" {
		begin = p.Delete
	}
	progress, err := begin(t.Context(), req)
	for err == nil && !progress.Done {
		clk.Advance(time.Minute)
		progress, err = p.Poll(t.Context(), req, *progress.Handle)
	}
	if len(lines) > 0 || (err != nil || d.fails != "") && !(direct.Errors{}).IsKind(err, d.fails) {
		t.Errorf("it ends with %v, want %q; not called: %v", err, d.fails, lines)
	}
}

func holdAll(t *testing.T, dialogues ...dialogue) {
	for _, d := range dialogues {
		t.Run(d.name, d.hold)
	}
}

func TestHowFarEachModeWaits(t *testing.T) {
	stream := func(state string) string {
		return "\n" + `DescribeDeliveryStream => {"DeliveryStreamDescription":{"DeliveryStreamStatus":"` + state + `"}}`
	}
	domain := func(state string) string {
		return "\n" + `DescribeUserPoolDomain => {"DomainDescription":{"Status":"` + state + `"}}`
	}
	stage := func(state string) string { return "\n" + `GetStage => {"cacheClusterStatus":"` + state + `"}` }
	shards := func(state string) string {
		return "\n" + `DescribeStreamSummary => {"StreamDescriptionSummary":{"StreamStatus":"` + state + `"}}`
	}
	const (
		firehose, named = "KinesisFirehose::DeliveryStream", `{"DeliveryStreamName":"s"}`
		login, begun    = `{"UserPoolId":"p","Domain":"d"}`, "DescribeUserPoolDomain\nCreateUserPoolDomain"
		cached, busy    = `{"RestApiId":"a","StageName":"s","DeploymentId":"d","CacheClusterEnabled":true}`, "CREATE_IN_PROGRESS"
	)
	holdAll(t,
		dialogue{name: "no-wait leaves a delivery stream", typeName: firehose, properties: named, wait: provider.WaitNone,
			calls: "CreateDeliveryStream" + stream("CREATING") + stream("CREATING") + "\nListTagsForDeliveryStream"},
		dialogue{name: "the default sees it fail", typeName: firehose, properties: named, fails: provider.KindFailed,
			calls: "CreateDeliveryStream" + stream("CREATING") + stream("CREATING") + stream("CREATING_FAILED")},
		dialogue{name: "no-wait leaves a domain", typeName: "Cognito::UserPoolDomain", properties: login, wait: provider.WaitNone,
			calls: begun + domain("CREATING") + domain("CREATING")},
		dialogue{name: "the default waits for it", typeName: "Cognito::UserPoolDomain", properties: login,
			calls: begun + domain("CREATING") + domain("CREATING") + domain("ACTIVE") + domain("ACTIVE")},
		dialogue{name: "the default leaves a cache", typeName: "ApiGateway::Stage", properties: cached, calls: "CreateStage" + stage(busy) + stage(busy)},
		dialogue{name: "full-wait waits for it", typeName: "ApiGateway::Stage", properties: cached, wait: provider.WaitFull,
			calls: "CreateStage" + stage(busy) + stage(busy) + stage("AVAILABLE") + stage("AVAILABLE")},
		dialogue{name: "every mode waits for a stream", typeName: "Kinesis::Stream", properties: `{"Name":"s"}`, wait: provider.WaitNone,
			calls: "CreateStream" + shards("CREATING") + shards("ACTIVE") + shards("ACTIVE") + "\nListTagsForStream"},
		dialogue{name: "and for a schema", typeName: "AppSync::GraphQLSchema", properties: `{"ApiId":"a","Definition":"x"}`, wait: provider.WaitNone,
			fails: provider.KindFailed, calls: `StartSchemaCreation
			GetSchemaCreationStatus => {"status":"PROCESSING"}
			GetSchemaCreationStatus => {"status":"FAILED"}`},
	)
}

// The refusals are those that aws/aws-emulator-evaluation-suite has seen (behavioral/apigateway).
func TestWhatAPIGatewayIsSentAndAnswers(t *testing.T) {
	holdAll(t,
		dialogue{name: "an authorizer in use", typeName: "ApiGateway::Authorizer", id: "x", previous: `{"RestApiId":"a"}`, fails: provider.KindDependencyViolation,
			calls: `DeleteAuthorizer => ConflictException Cannot delete authorizer 'x', is referenced in method: GET//orders`},
		dialogue{name: "a key that another has put into the plan", typeName: "ApiGateway::UsagePlanKey", properties: `{"KeyId":"k","KeyType":"API_KEY","UsagePlanId":"p"}`,
			fails: provider.KindAlreadyExists, calls: `GetUsagePlanKey => NotFoundException
			CreateUsagePlanKey => ConflictException API Key is already subscribed to Usage Plan
			GetUsagePlanKey /usageplans/p/keys/k => {"id":"k"}`},
		dialogue{name: "a concurrent change is no taken name", typeName: "ApiGateway::Method", properties: `{"RestApiId":"a","ResourceId":"r","HttpMethod":"GET"}`,
			calls: `GetMethod => NotFoundException
			PutMethod => ConflictException Unable to complete operation due to concurrent modification.
			PutMethod {"authorizationType":"NONE"}
			GetMethod => {"httpMethod":"GET"}`},
		dialogue{name: "a method that is there", typeName: "ApiGateway::Method", properties: `{"RestApiId":"a","ResourceId":"r","HttpMethod":"GET"}`,
			fails: provider.KindAlreadyExists, calls: `GetMethod => NotFoundException
			PutMethod => ConflictException Method already exists for this resource
			GetMethod => {"httpMethod":"GET"}`},
		dialogue{name: "another stack's role stays", typeName: "ApiGateway::Account", id: "x", previous: `{"CloudWatchRoleArn":"ours"}`,
			calls: `GetAccount => {"cloudwatchRoleArn":"theirs"}`},
		dialogue{name: "what others have added stays, and what has gone is not removed", typeName: "ApiGateway::RestApi", id: "a",
			previous: `{"BinaryMediaTypes":["a~1b","c/d"],"Tags":{"x":"1"}}`, properties: `{"BinaryMediaTypes":["*/*"],"Tags":{"y":"2"}}`,
			calls: `GetRestApi => {"binaryMediaTypes":["a/b","e/f"]}
			UpdateRestApi [{"op":"add","path":"/binaryMediaTypes/*~1*","value":"*/*"},{"op":"remove","path":"/binaryMediaTypes/a~1b"}]
			UntagResource %3A%3A%2Frestapis%2Fa?tagKeys=x
			TagResource {"tags":{"y":"2"}}
			GetRestApi => {"id":"a"}`},
		dialogue{name: "members of a list come before others go", typeName: "ApiGateway::Authorizer", id: "x",
			previous: `{"RestApiId":"a","ProviderARNs":["one"]}`, properties: `{"RestApiId":"a","ProviderARNs":["two"]}`,
			calls: `GetAuthorizer => {"providerARNs":["one"]}
			UpdateAuthorizer [{"op":"add","path":"/providerARNs","value":"two"},{"op":"remove","path":"/providerARNs","value":"one"}]
			GetAuthorizer => {"id":"x"}`},
	)
}

func TestWhatNoEmulatorShows(t *testing.T) {
	const source = `"Source":{"Type":"GITHUB"}`
	holdAll(t,
		dialogue{name: "an equal database of somebody else is found before the create", typeName: "Glue::Database", properties: `{"DatabaseInput":{"Name":"d"}}`,
			fails: provider.KindAlreadyExists, calls: `GetDatabase => {"Database":{"Name":"d"}}`},
		dialogue{name: "an old client with the name is not taken for ours", typeName: "Cognito::UserPoolClient", repeat: true, properties: `{"UserPoolId":"p","ClientName":"web"}`,
			calls: strings.Repeat(`ListUserPoolClients => {"UserPoolClients":[{"ClientId":"old","ClientName":"web"}]}
			DescribeUserPoolClient => {"UserPoolClient":{"CreationDate":1.5e9}}
			`, 2) + `CreateUserPoolClient => {"UserPoolClient":{"ClientId":"new"}}
			DescribeUserPoolClient "new" => {"UserPoolClient":{"ClientId":"new"}}`},
		dialogue{name: "an attribute of users is not changed, and the pool not replaced for it", typeName: "Cognito::UserPool", id: "p", fails: provider.KindInvalid,
			previous: `{"Schema":[{"Name":"a","Mutable":true}]}`, properties: `{"Schema":[{"Name":"a","Mutable":false}]}`,
			calls: `DescribeUserPool => {"UserPool":{"SchemaAttributes":[{"Name":"custom:a","Mutable":true}]}}`},
		dialogue{name: "a webhook is changed", typeName: "CodeBuild::Project", id: "p",
			previous: `{"Visibility":"PUBLIC_READ","Triggers":{"Webhook":true,"BuildType":"BUILD_BATCH"},` + source + `}`, properties: `{"Triggers":{"Webhook":true},` + source + `}`,
			calls: `CreateWebhook => ResourceAlreadyExistsException
			UpdateWebhook {"buildType":"BUILD","filterGroups":[],"projectName":"p"}
			UpdateProjectVisibility project/p","projectVisibility":"PRIVATE"
			BatchGetProjects => {"projects":[{"name":"p"}]}`},
		dialogue{name: "images stay unless the template says otherwise", typeName: "ECR::Repository", id: "r", fails: provider.KindFailed,
			calls: `DeleteRepository "force":false => RepositoryNotEmptyException`},
		dialogue{name: "and go when it does", typeName: "ECR::Repository", id: "r", previous: `{"EmptyOnDelete":"true"}`, calls: `DeleteRepository "force":true`},
		dialogue{name: "a protected table keeps its replicas", typeName: "DynamoDB::GlobalTable", id: "t", fails: provider.KindProtected,
			previous: `{"Replicas":[{"Region":"eu-west-1"},{"Region":"us-east-1"}]}`,
			calls: `DescribeTable => {"Table":{"DeletionProtectionEnabled":true,"Replicas":[{"RegionName":"us-east-1"}]}}
			DeleteTable => ValidationException Resource cannot be deleted as it is currently protected against deletion.`},
		dialogue{name: "a flow log is refused inside a good answer", typeName: "EC2::FlowLog", properties: `{"ResourceId":"v","ResourceType":"VPC"}`, fails: provider.KindFailed,
			calls: `CreateFlowLogs => <CreateFlowLogsResponse><unsuccessful><item><error><code>400</code><message>no</message></error></item></unsuccessful></CreateFlowLogsResponse>`},
	)
}
