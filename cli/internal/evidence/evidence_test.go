package evidence

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs/awslogs"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// canned maps request substrings to response bodies. A request that contains none of the substrings is denied.
type canned map[string]string

func (c canned) Do(r *http.Request) (*http.Response, error) {
	sent, err := httputil.DumpRequest(r, true)
	w := httptest.NewRecorder()
	for key, body := range c {
		if bytes.Contains(sent, []byte(key)) {
			fmt.Fprint(w, body)
			return w.Result(), err
		}
	}
	w.WriteHeader(http.StatusBadRequest)
	fmt.Fprint(w, `{"__type": "AccessDeniedException"}`)
	return w.Result(), err
}

func TestFetch(t *testing.T) {
	for name, test := range map[string]struct {
		lead      diagnosis.Lead
		responses canned
		want      string
	}{
		"the logs of the Provider framework, without the secrets of the request": {diagnosis.Lead{Function: "framework", To: time.Unix(1, 0)}, canned{
			"/framework/configuration": `{"LoggingConfig": {"LogGroup": "own"}, "Environment": {"Variables": {"USER_ON_EVENT_FUNCTION_ARN": "arn:aws:lambda:r:1:function:user"}}}`,
			`"own"`:                    `{"events": [{"message": "START RequestId: 1"}, {"message": "?X-Amz-Signature=abc 'ResourceProperties': {\n'Password': 'hush'}"}]}`,
			"/aws/lambda/user":         `{"events": [{"message": "KeyError\rline 3"}]}`,
		}, "[{the log own [?X-Amz-Signature=*** 'ResourceProperties': ***] } {the log /aws/lambda/user [KeyError line 3] }]"},
		"the user's function after a rollback has deleted the Provider": {
			diagnosis.Lead{Function: "framework", Related: "/aws/lambda/framework idle own", To: time.Unix(1, 0)}, canned{
				"/aws/lambda/framework": `{"events": []}`,
				`"idle"`:                `{"events": [{"message": "all is well"}]}`,
				`"own"`:                 `{"events": [{"message": "[ERROR] KeyError"}]}`,
			}, "[{the log own [[ERROR] KeyError] }]",
		},
		"a denied log": {diagnosis.Lead{Function: "f"}, nil, "[{the log /aws/lambda/f [] your credentials lack logs:FilterLogEvents}]"},
		"a task that the operation has started": {diagnosis.Lead{Cluster: "c", Service: "s", From: time.Unix(100, 0), To: time.Unix(200, 0)}, canned{
			"ListTasks": `{"taskArns": ["task/c/old", "task/c/new"]}`,
			"DescribeTasks": `{"tasks": [{"taskArn": "task/c/old", "createdAt": 1}, {"taskArn": "task/c/new", "taskDefinitionArn": "d", "createdAt": 150.5,
				"stoppedReason": "It exited.", "containers": [{"name": "web", "exitCode": 1}, {"name": "proxy", "exitCode": 0}]}]}`,
			"DescribeTaskDefinition":         `{"taskDefinition": {"containerDefinitions": [{"name": "web", "logConfiguration": {"options": {"awslogs-group": "g", "awslogs-stream-prefix": "p"}}}]}}`,
			`"logStreamNames":["p/web/new"]`: `{"events": [{"logStreamName": "p/web/new", "message": "no database"}]}`,
		}, "[{the stopped task new [It exited. container web: exit code 1] } {the log g, stream p/web/new [no database] }]"},
		"an authorization failure": {diagnosis.Lead{Encoded: "abc"}, canned{
			"EncodedMessage=abc": `<R><DecodeAuthorizationMessageResult><DecodedMessage>{"explicitDeny": true, "matchedStatements": {"items": [{"statementId": "No"}]},
				"context": {"principal": {"arn": "me"}, "action": "ec2:CreateVpc", "resource": "vpc/*"}}</DecodedMessage></DecodeAuthorizationMessageResult></R>`,
		}, "[{the decoded authorization failure [principal: me action: ec2:CreateVpc resource: vpc/* reason: an explicit deny, statement No] }]"},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := configWith(test.responses)
			logs := func(addrs.StackRef) functionlogs.Reader {
				return awslogs.Reader(cfg, acting.Acting{}, clock.Real{})
			}
			if got := fmt.Sprint(Fetch(t.Context(), cfg, logs, test.lead, nil)); got != test.want {
				t.Errorf("got  %s\nwant %s", got, test.want)
			}
		})
	}
}

// busyGroup is the log group "g", in which other tasks log a page of events in every millisecond. The stream "stopped" has one line.
type busyGroup struct{}

func (busyGroup) Do(r *http.Request) (*http.Response, error) {
	var in struct {
		LogGroupName   string
		LogStreamNames []string
		StartTime      int64
	}
	err := json.NewDecoder(r.Body).Decode(&in)
	w := httptest.NewRecorder()
	if in.LogGroupName == "g" && slices.Equal(in.LogStreamNames, []string{"stopped"}) {
		fmt.Fprint(w, `{"events": [{"logStreamName": "stopped", "timestamp": 150000, "message": "no database"}]}`)
	} else {
		other := fmt.Sprintf(`,{"logStreamName": "other", "timestamp": %d, "message": "up"}`, in.StartTime+1)
		fmt.Fprintf(w, `{"events": [%s], "nextToken": "more"}`, strings.Repeat(other, 1000)[1:])
	}
	return w.Result(), err
}

func TestTheEndOfAStreamIsFoundInABusyLogGroup(t *testing.T) {
	read := awslogs.Reader(configWith(busyGroup{}), acting.Acting{}, clock.Real{})
	e := endOfStream(t.Context(), read, "g", "stopped", time.Unix(100, 0), time.Unix(200, 0))
	if got, want := fmt.Sprint(e), "{the log g, stream stopped [no database] }"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func configWith(client aws.HTTPClient) aws.Config {
	return aws.Config{Region: "eu-west-1", BaseEndpoint: new("http://127.0.0.1"), HTTPClient: client, Credentials: credentials.NewStaticCredentialsProvider("a", "b", "")}
}
