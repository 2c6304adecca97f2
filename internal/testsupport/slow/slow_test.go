package slow

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
)

// step is a call that is made some time after the previous step.
type step struct {
	after time.Duration
	// call is "service operation body". The operation of a REST call is its method and its path, joined by a colon.
	call string
	// emulator is the response from the emulator, which completes every operation immediately.
	emulator string
	// want is a substring of the expected response.
	want string
	// serving is the expected number of ECS deployments and CloudFront configurations that serve traffic after the call.
	serving int
}

func register(revision, image string) step {
	return step{
		call:     `ecs RegisterTaskDefinition {"image":"` + image + `"}`,
		emulator: `{"taskDefinition":{"taskDefinitionArn":"arn:aws:ecs:::task-definition/t:` + revision + `"}}`,
	}
}

func running(revision string) string {
	return `{"service":{"serviceName":"s","status":"ACTIVE","desiredCount":1,"taskDefinition":"t:` + revision + `"}}`
}

const (
	describe     = `ecs DescribeServices {"services":["s"]}`
	withBreaker  = `{"serviceName":"s","deploymentConfiguration":{"deploymentCircuitBreaker":{"enable":true,"rollback":true}}}`
	distribution = `<Distribution><Id>E1</Id><Status>Deployed</Status></Distribution>`
	inVPC        = `lambda POST:/2015-03-31/functions {"FunctionName":"f","Description":"%s","VpcConfig":{"SubnetIds":["subnet-1"]}}`
)

func TestWhatTakesTime(t *testing.T) {
	for name, steps := range map[string][]step{
		"old tasks run until a deployment completes, and a deleted service drains": {
			register("1", "good"), register("2", "better"),
			{0, `ecs CreateService {"serviceName":"s"}`, running("1"), inProgress, 1},
			{rolloutTime, `ecs UpdateService {}`, running("2"), inProgress, 2},
			{rolloutTime - time.Second, describe, `{}`, inProgress, 2},
			{time.Second, describe, `{}`, completed, 1},
			{0, `ecs DeleteService {"service":"s"}`, running("2"), "DRAINING", 1},
			{0, `ecs CreateService {"serviceName":"s"}`, running("2"), "still Draining", 1},
			{drainTime, describe, `{"services":[]}`, `"services":[]`, 0},
		},
		"the circuit breaker fails a deployment and rolls back": {
			register("1", "good"), register("2", FailsLate),
			{0, "ecs CreateService " + withBreaker, running("1"), inProgress, 1},
			{rolloutTime, `ecs UpdateService {}`, running("2"), inProgress, 1},
			{rolloutTime, describe, `{}`, failed, 2},
			{rolloutTime, describe, `{}`, `"rolloutState":"COMPLETED","runningCount":1,"status":"PRIMARY","taskDefinition":"t:1"`, 1},
		},
		"without a circuit breaker a bad deployment never ends": {
			register("1", FailsLate),
			{0, `ecs CreateService {"serviceName":"s"}`, running("1"), inProgress, 0},
			{3 * time.Hour, describe, `{}`, inProgress, 0},
		},
		"a distribution serves until its disabling has propagated": {
			{0, "cloudfront POST:/2020-05-31/distribution <Logging><Enabled>false</Enabled></Logging><Enabled>true</Enabled>", distribution, "InProgress", 1},
			{propagationTime, "cloudfront GET:/2020-05-31/distribution/E1 ", distribution, "Deployed", 1},
			{0, "cloudfront PUT:/2020-05-31/distribution/E1/config <Enabled>false</Enabled>", distribution, "InProgress", 1},
			{0, "cloudfront DELETE:/2020-05-31/distribution/E1 ", "deleted", "DistributionNotDisabled", 1},
			{propagationTime, "cloudfront DELETE:/2020-05-31/distribution/E1 ", "deleted", "deleted", 0},
		},
		"a function in a VPC is pending, and keeps its subnet after its delete": {
			{0, fmt.Sprintf(inVPC, ""), `{"State":"Active"}`, "Pending", 0},
			{0, "lambda PUT:/2015-03-31/functions/f/code {}", `{}`, "following state: Pending", 0},
			{provisioningTime, "lambda GET:/2015-03-31/functions/f ", `{"Configuration":{"State":"Active"}}`, "Active", 0},
			{0, "lambda DELETE:/2015-03-31/functions/f ", "", "", 0},
			{interfaceTime - time.Second, "ec2 DeleteSubnet SubnetId=subnet-1", "deleted", "DependencyViolation", 0},
			{time.Second, "ec2 DeleteSubnet SubnetId=subnet-1", "deleted", "deleted", 0},
		},
		"a function fails late": {
			{0, fmt.Sprintf(inVPC, FailsLate), `{"State":"Active"}`, "Pending", 0},
			{provisioningTime, "lambda GET:/2015-03-31/functions/f/configuration ", `{"State":"Active"}`, `"State":"Failed"`, 0},
		},
		"a mapping polls some time after its create": {
			{0, "lambda POST:/2015-03-31/event-source-mappings {}", `{"UUID":"m","State":"Enabled"}`, creating, 0},
			{pollingTime - time.Second, "lambda GET:/2015-03-31/event-source-mappings/m ", `{"UUID":"m","State":"Enabled"}`, creating, 0},
			{time.Second, "lambda GET:/2015-03-31/event-source-mappings/m ", `{"UUID":"m","State":"Enabled"}`, "Enabled", 0},
		},
		"a table can't be changed while it is created": {
			{0, `dynamodb CreateTable {"TableName":"orders"}`, `{"TableStatus": "ACTIVE"}`, "CREATING", 0},
			{0, `dynamodb UpdateTable {"TableName":"orders"}`, `{}`, "ResourceInUseException", 0},
			{10 * time.Second, `dynamodb DescribeTable {"TableName":"orders"}`, `{"TableStatus": "ACTIVE"}`, "ACTIVE", 0},
		},
		"a new role can't be assumed at once": {
			{0, "iam CreateRole RoleName=r", "", "", 0},
			{IAMDelay - time.Second, `lambda POST:/2015-03-31/functions {"Role":"arn:aws:iam::1:role/r"}`, `{}`, "cannot be assumed", 0},
			{time.Second, `lambda POST:/2015-03-31/functions {"Role":"arn:aws:iam::1:role/r"}`, "created", "created", 0},
		},
		"neither side of an attachment can be deleted": {
			{0, "iam AttachRolePolicy RoleName=r&PolicyArn=p", "", "", 0},
			{0, "iam DeletePolicy PolicyArn=p", "deleted", "DeleteConflict", 0},
			{0, "iam DeleteRole RoleName=r", "deleted", "DeleteConflict", 0},
			{0, "iam DetachRolePolicy RoleName=r&PolicyArn=p", "", "", 0},
			{0, "iam DeletePolicy PolicyArn=p", "deleted", "deleted", 0},
		},
		"a call beyond a rate limit is throttled": {
			{0, "apigateway POST:/restapis/a/deployments {}", "created", "created", 0},
			{4 * time.Second, "apigateway POST:/restapis/b/deployments {}", "created", "Too Many Requests", 0},
			{0, "apigateway GET:/restapis/a/deployments ", "listed", "listed", 0},
			{time.Second, "apigateway POST:/restapis/b/deployments {}", "created", "created", 0},
		},
		"a new account can reserve no concurrency": {
			{0, `lambda PUT:/2017-10-31/functions/f/concurrency {"ReservedConcurrentExecutions":1}`, "{}", "minimum value of [10]", 0},
			{0, `lambda PUT:/2017-10-31/functions/f/concurrency {"ReservedConcurrentExecutions":0}`, "set", "set", 0},
		},
		"a new account has five addresses": append(slices.Repeat([]step{{0, "ec2 AllocateAddress ", "allocated", "allocated", 0}}, 5),
			step{0, "ec2 AllocateAddress ", "allocated", "AddressLimitExceeded", 0},
			step{0, "ec2 ReleaseAddress ", "", "", 0},
			step{0, "ec2 AllocateAddress ", "allocated", "allocated", 0},
		),
		"the name of a deleted queue cools down": {
			{0, `sqs DeleteQueue {"QueueUrl":"https://sqs/1/jobs"}`, `{}`, "", 0},
			{59 * time.Second, `sqs CreateQueue {"QueueName":"jobs"}`, "created", "QueueDeletedRecently", 0},
			{time.Second, `sqs CreateQueue {"QueueName":"jobs"}`, "created", "created", 0},
		},
	} {
		t.Run(name, func(t *testing.T) {
			emulator := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				_, _ = io.WriteString(w, r.Header.Get("Respond"))
			}))
			defer emulator.Close()
			proxy, err := faultproxy.Start(emulator.URL)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = proxy.Close() })
			clk := clocktest.NewFake(time.Unix(1e9, 0))
			account := New(proxy, clk)
			account.SetQuotas(NewAccount())
			for i, s := range steps {
				clk.Advance(s.after)
				got := httptest.NewRecorder()
				account.ServeHTTP(got, s.request())
				if serving := len(account.Serving()); !strings.Contains(got.Body.String(), s.want) || serving != s.serving {
					t.Fatalf("step %d, %s: %d revisions serve, want %d; the response is %s, want %s", i, s.call, serving, s.serving, got.Body, s.want)
				}
			}
		})
	}
}

func (s step) request() *http.Request {
	parts := strings.SplitN(s.call, " ", 3)
	service, operation, body := parts[0], parts[1], parts[2]
	var r *http.Request
	switch method, path, rest := strings.Cut(operation, ":"); {
	case rest:
		r = httptest.NewRequest(method, path, strings.NewReader(body))
	case strings.HasPrefix(body, "{"):
		r = httptest.NewRequest(http.MethodPost, "/", strings.NewReader(body))
		r.Header.Set("X-Amz-Target", "Service."+operation)
	default:
		r = httptest.NewRequest(http.MethodPost, "/", strings.NewReader("Action="+operation+"&"+body))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	r.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=testing/20260101/us-east-1/"+service+"/aws4_request")
	r.Header.Set("Respond", s.emulator)
	return r
}
