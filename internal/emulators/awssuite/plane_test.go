//go:build emulators

package awssuite

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/slipway-cdk/slipway/internal/emulators/bridge"
)

func TestAControlPlaneDeploysUnderItsOwnPolicies(t *testing.T) {
	w := newWorld(t)
	f := w.behindFront()
	w.run("bootstrap", "--assembly", built("plane"), "--execution-policy", "arn:aws:iam::aws:policy/AdministratorAccess", "--yes")
	w.relayFunctions(f.url)

	for _, days := range []int{1, 7} {
		w.write(object{"Logs": logGroup(days), "Queue": object{"Type": "AWS::SQS::Queue"}})
		w.run("deploy", "--yes")
	}
	w.run("drift", "App")

	w.write(object{"Logs": logGroup(14), "Queue": object{"Type": "AWS::SQS::Queue"}, "Bad": failsAfter("Logs")})
	w.says(w.try("deploy", "--yes"), "rolled back")
	if _, days := w.liveGroup(); days != 7 {
		t.Errorf("the rollback leaves %d days", days)
	}

	w.run("destroy", "App", "--yes")
	w.run("bootstrap", "--destroy", "--yes")
}

// The emulator can't run a Go function, and its functions can't open a socket. Each function's code is therefore replaced by one that sends
// its event and its own credentials to a queue. The relay runs the real program with those, so the emulator enforces the real policies.
const (
	replyQueues = 64
	shim        = `const S = require('@aws-sdk/client-sqs'), sqs = new S.SQSClient({}), queue = %q;
exports.handler = async (event, {awsRequestId: request, functionName: name}) => {
  const id = request + Math.random(), replies = queue + parseInt(request.slice(0, 6), 16) %% %d;
  const {AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN} = process.env;
  const call = {id, replies, request, name, event, keys: {AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN}};
  await sqs.send(new S.SendMessageCommand({QueueUrl: queue, MessageBody: JSON.stringify(call)}));
  for (;;) {
    const got = await sqs.send(new S.ReceiveMessageCommand({QueueUrl: replies, WaitTimeSeconds: 5, MaxNumberOfMessages: 10, VisibilityTimeout: 1}));
    for (const m of got.Messages || []) {
      const reply = JSON.parse(m.Body);
      if (reply.id !== id) continue;
      await sqs.send(new S.DeleteMessageCommand({QueueUrl: replies, ReceiptHandle: m.ReceiptHandle}));
      const payload = JSON.parse(reply.payload || 'null');
      if (reply.failed) throw Object.assign(new Error(payload.errorMessage), {name: payload.errorType});
      return payload;
    }
  }
};`
)

// relay runs the functions of a control plane on this machine.
type relay struct {
	t      *testing.T
	queues *sqs.Client
	bridge *bridge.Bridge
	// functions has each function by name. One gets its credentials from its first call.
	functions map[string]*relayed
}

type relayed struct {
	bridge.Function
	signIn sync.Once
}

// call is the message that the shim sends.
type call struct {
	ID, Replies, Request, Name string
	Event                      json.RawMessage
	Keys                       map[string]string
}

// relayFunctions serves the control plane's functions until the test ends. Their requests go to endpoint.
func (w *world) relayFunctions(endpoint string) {
	t := w.t
	r := &relay{
		t: t, queues: sqs.NewFromConfig(w.Config), functions: map[string]*relayed{},
		bridge: bridge.New(bridge.Options{Dir: t.TempDir(), Endpoint: func(string) (string, error) { return endpoint, nil }}),
	}

	queue := r.createQueue("relay")
	for i := range replyQueues {
		r.createQueue(fmt.Sprint("relay", i))
	}

	client := lambda.NewFromConfig(w.Config)
	listed, err := client.ListFunctions(t.Context(), &lambda.ListFunctionsInput{})
	must(t, err)
	for _, f := range listed.Functions {
		r.adopt(f)
		r.replaceCode(client, f.FunctionName, fmt.Sprintf(shim, queue, replyQueues))
	}

	var working sync.WaitGroup
	working.Go(func() { r.serve(t.Context(), queue, &working) })
	t.Cleanup(func() {
		_ = r.bridge.Close() // It fails the invocations that are left.
		working.Wait()
	})
}

// createQueue returns the URL of a new queue that every role may use.
func (r *relay) createQueue(name string) string {
	policy := `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*", "Action": "sqs:*", "Resource": "arn:aws:sqs:*:*:` + name + `"}]}`
	out, err := r.queues.CreateQueue(r.t.Context(), &sqs.CreateQueueInput{QueueName: &name, Attributes: map[string]string{"Policy": policy}})
	must(r.t, err)
	return *out.QueueUrl
}

func (r *relay) adopt(f lambdatypes.FunctionConfiguration) {
	archive, err := os.ReadFile(built("dist/" + strings.TrimPrefix(*f.FunctionName, "slipway-") + ".zip"))
	must(r.t, err)
	code, err := r.bridge.AddCode(archive)
	must(r.t, err)

	r.functions[*f.FunctionName] = &relayed{Function: bridge.Function{
		Name: *f.FunctionName, ARN: *f.FunctionArn, Handler: "bootstrap", Code: code,
		MemoryMB: int(*f.MemorySize), TimeoutSeconds: int(*f.Timeout), Environment: f.Environment.Variables,
	}}
}

func (r *relay) replaceCode(client *lambda.Client, name *string, source string) {
	ctx := r.t.Context()
	var archive bytes.Buffer
	packer := zip.NewWriter(&archive)
	file, err := packer.Create("index.js")
	must(r.t, err)
	_, err = file.Write([]byte(source))
	must(r.t, err)
	must(r.t, packer.Close())

	updated := lambda.NewFunctionUpdatedV2Waiter(client)
	_, err = client.UpdateFunctionCode(ctx, &lambda.UpdateFunctionCodeInput{FunctionName: name, ZipFile: archive.Bytes()})
	must(r.t, err)
	must(r.t, updated.Wait(ctx, &lambda.GetFunctionInput{FunctionName: name}, time.Minute))

	_, err = client.UpdateFunctionConfiguration(ctx, &lambda.UpdateFunctionConfigurationInput{
		FunctionName: name, Runtime: lambdatypes.RuntimeNodejs22x, Handler: new("index.handler"),
	})
	must(r.t, err)
	must(r.t, updated.Wait(ctx, &lambda.GetFunctionInput{FunctionName: name}, time.Minute))
}

func (r *relay) serve(ctx context.Context, queue string, working *sync.WaitGroup) {
	for ctx.Err() == nil {
		out, err := r.queues.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{QueueUrl: &queue, WaitTimeSeconds: 5, MaxNumberOfMessages: 10})
		if err != nil {
			r.report(ctx, err)
			return
		}

		for _, m := range out.Messages {
			_, err := r.queues.DeleteMessage(ctx, &sqs.DeleteMessageInput{QueueUrl: &queue, ReceiptHandle: m.ReceiptHandle})
			r.report(ctx, err)
			working.Go(func() { r.report(ctx, r.invoke(ctx, *m.Body)) })
		}
	}
}

// report fails the test for an error that does not come from its end.
func (r *relay) report(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		r.t.Errorf("the relay fails: %v", err)
	}
}

func (r *relay) invoke(ctx context.Context, message string) error {
	var c call
	if err := json.Unmarshal([]byte(message), &c); err != nil {
		return err
	}
	f := r.functions[c.Name]
	f.signIn.Do(func() { maps.Copy(f.Environment, c.Keys) })

	result, err := r.bridge.Invoke(ctx, f.Function, bridge.Event{RequestID: c.Request, Payload: c.Event})
	if err != nil {
		return err
	}
	if bytes.Contains(result.Log, []byte("is not authorized to perform")) {
		return fmt.Errorf("IAM has denied a call of %s: %s", c.Name, result.Log)
	}

	reply, err := json.Marshal(object{"id": c.ID, "payload": string(result.Payload), "failed": result.FunctionError != ""})
	if err != nil {
		return err
	}
	_, err = r.queues.SendMessage(ctx, &sqs.SendMessageInput{QueueUrl: &c.Replies, MessageBody: new(string(reply))})
	return err
}
