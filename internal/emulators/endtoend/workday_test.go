//go:build emulators

package endtoend

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const notificationsGuide = "docs/control-plane/notifications.md"

// workday plays a day of the web team with a real CDK app. The filter policy of its messages is cut out of the guide.
func (c *company) workday() {
	t := c.t
	for _, account := range []string{c.dev, c.prod} {
		host := &ssm.PutParameterInput{Name: new("/web/db-host"), Value: new("db." + account), Type: "String"}
		c.must(errorOf(ssm.NewFromConfig(c.configOf(account)).PutParameter(t.Context(), host)))
	}
	webTeam := c.subscribe("web", c.block(notificationsGuide, `{"stacks": [{"prefix"`))
	billingTeam := c.subscribe("billing", strings.ReplaceAll(c.block(notificationsGuide, `{"stacks": [{"prefix"`), "web-", "billing-"))

	// The developer deploys a preview, and sees its function's log.
	developer := c.person(guideCaller, filepath.Join(testfiles.Root(t), "internal", "emulators", "endtoend", "testdata", "workday"))
	watch := developer.start(t, "watch", "--all", "--preview", "ann", "--expires", "7d")
	if output := watch.await("Waiting for a change"); !strings.Contains(output, "SUCCEEDED") || strings.Contains(output, "logs are not shown") {
		t.Fatalf("the first deploy of the watch has printed:\n%s", output)
	}
	function := c.worker(developer, "web-shop-ann")
	if _, err := lambda.NewFromConfig(c.configOf(c.dev)).Invoke(t.Context(), &lambda.InvokeInput{FunctionName: &function, Payload: []byte("{}")}); err != nil {
		t.Fatal(err)
	}
	if output := watch.await("connecting to", "\nWarning:"); !regexp.MustCompile(`\[web-shop-ann/Worker\].*connecting to db\.` + c.dev).MatchString(output) {
		t.Fatalf("the watch must show the value of the lookup in the function's log:\n%s", output)
	}
	watch.kill()

	// The developer records a rename, and looks up production's values for the pipeline.
	source := filepath.Join(developer.dir, "app.js")
	c.write(source, strings.Replace(c.read(source), `"Orders"`, `"OrderTable"`, 1))
	developer.must(t, "refactor", "--write", "--context", "slipway:preview=ann")
	if moves := c.read(filepath.Join(developer.dir, "slipway.moves.json")); !strings.Contains(moves, "OrderTable") {
		t.Errorf("the file of moves lacks the rename:\n%s", moves)
	}
	renamed, err := developer.changes(t, runlog.ResultSucceeded, "deploy", "--all", "--preview", "ann")
	if counts := renamed.counts(); err != nil || counts.Created+counts.Replaced+counts.Deleted > 0 {
		t.Fatalf("the deploy of the rename has %+v: %v", counts, err)
	}
	inProduction := []string{"--context", "production=" + c.prod, "--account", c.prod}
	developer.must(t, append([]string{"synth", "--quiet"}, inProduction...)...)
	if values := c.read(filepath.Join(developer.dir, "cdk.context.json")); !strings.Contains(values, "db."+c.prod) {
		t.Fatalf("cdk.context.json lacks the value of the onboarded account:\n%s", values)
	}

	// The pipeline builds the same source again, and deploys it to the account of the preview.
	pipeline := c.person("web-deploy", developer.dir)
	if _, err := pipeline.changes(t, runlog.ResultSucceeded, "deploy", "--all"); err != nil {
		t.Fatal(err)
	}
	if permanent := c.worker(developer, "web-shop"); c.codeDigest(permanent) == c.codeDigest(function) {
		t.Error("the permanent stack runs the code that the developer has built")
	}

	// The pipeline's command dies while its deploy to production waits. That deploy is then approved, and fails.
	job := pipeline.start(t, append([]string{"deploy", "--all", "--yes"}, inProduction...)...)
	id := regexp.MustCompile(`runs approve (\S+-[0-9a-f]{8})`).FindStringSubmatch(job.await("slipway runs approve"))[1]
	job.kill()
	approver := c.person("approvers", "")
	approver.must(t, "runs", "approve", id, "--yes")
	if _, output, code := approver.run(t, "runs", "watch", id); code != 1 || !strings.Contains(string(output), "FAILED create web-shop/Migration") {
		t.Fatalf("the approved deploy has ended with %d:\n%s", code, output)
	}
	var failure notification
	c.until("the web team has the message about the failure", func(context.Context) (bool, error) {
		for _, failure = range webTeam() {
			if failure.MessageAttributes["kind"].Value == "run-failed" {
				return true, nil
			}
		}
		return false, nil
	})
	if !strings.Contains(failure.Message, id) || !strings.Contains(failure.MessageAttributes["accounts"].Value, c.prod) || strings.Contains(failure.Message, "schema is locked") {
		t.Errorf("the message must name the run and the account, and have no error text: %+v", failure)
	}
	if others := billingTeam(); len(others) > 0 {
		t.Errorf("another team has got %+v", others)
	}

	// The pipeline is no reader. The command in its error makes it one, and keeps the other reader.
	if err := os.Remove(filepath.Join(pipeline.dir, "cdk.context.json")); err != nil {
		t.Fatal(err)
	}
	_, output, code := pipeline.run(t, append([]string{"synth", "--quiet"}, inProduction...)...)
	advice := regexp.MustCompile("`(slipway onboard [^`]*)`").FindSubmatch(output)
	if code == 0 || advice == nil {
		t.Fatalf("a lookup without the role has ended with %d:\n%s", code, output)
	}
	c.Run("AWS_PROFILE=prod " + string(advice[1]) + " --yes")
	c.until("both readers can assume the role", func(ctx context.Context) (bool, error) {
		var errs []error
		for _, name := range []string{guideCaller, "web-deploy"} {
			reader := assuming(t, assuming(t, c.config(), "arn:aws:iam::"+c.own+":role/"+name), "arn:aws:iam::"+c.prod+":role/"+descriptor.ReadOnlyRole)
			errs = append(errs, errorOf(reader.Credentials.Retrieve(ctx)))
		}
		return errors.Join(errs...) == nil, nil
	})
}

func (c *company) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *company) read(file string) string {
	c.t.Helper()
	text, err := os.ReadFile(file)
	c.must(err)
	return string(text)
}

func (c *company) write(file, text string) {
	c.t.Helper()
	c.must(errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)))
}

// until polls a function until it returns true.
func (c *company) until(what string, done func(context.Context) (bool, error)) {
	c.t.Helper()
	(&world{T: c.t}).until(what, done)
}

// block returns the first JSON block of a page that contains a text.
func (c *company) block(page, text string) string {
	c.t.Helper()
	for _, m := range regexp.MustCompile("(?s)```json\n(.*?)```").FindAllStringSubmatch(c.page(page), -1) {
		if strings.Contains(m[1], text) {
			return m[1]
		}
	}
	c.t.Fatalf("%s has no JSON with %s", page, text)
	return ""
}

// person returns a user of a role. Unless source is "", the user works in a checkout of the app in that directory, without its build,
// and deploys to development by default.
func (c *company) person(role, source string) user {
	u := user{program: requireEnv(c.t, programVariable), dir: c.t.TempDir()}
	home := c.t.TempDir()
	c.write(filepath.Join(home, ".aws", "config"), fmt.Sprintf(
		"[profile administrator]\naws_access_key_id = %[1]s\naws_secret_access_key = testing\n"+
			"[default]\nsource_profile = administrator\nrole_arn = arn:aws:iam::%[1]s:role/%[2]s\nrole_session_name = %[2]s\n", c.own, role))
	u.env = slices.Concat(c.administrator, []string{"HOME=" + home, "PATH=" + os.Getenv("PATH"), "AWS_EC2_METADATA_DISABLED=true"})
	if source == "" {
		return u
	}
	u = u.with("SLIPWAY_ACCOUNT=" + c.dev)
	for _, name := range []string{"app.js", "worker/index.js", "cdk.context.json", "slipway.moves.json"} {
		if text, err := os.ReadFile(filepath.Join(source, name)); err == nil {
			c.write(filepath.Join(u.dir, name), string(text))
		}
	}
	c.write(filepath.Join(u.dir, "cdk.json"), `{"app": "node app.js"}`)
	c.must(os.Symlink(filepath.Join(requireEnv(c.t, ordersVariable), "node_modules"), filepath.Join(u.dir, "node_modules")))
	return u
}

// worker returns the name of a stack's function.
func (c *company) worker(u user, stack string) string {
	c.t.Helper()
	var outputs map[string]struct{ Function string }
	c.must(json.Unmarshal(u.must(c.t, "outputs", stack, "--json"), &outputs))
	return outputs[stack].Function
}

func (c *company) codeDigest(function string) string {
	c.t.Helper()
	out, err := lambda.NewFromConfig(c.configOf(c.dev)).GetFunctionConfiguration(c.t.Context(), &lambda.GetFunctionConfigurationInput{FunctionName: &function})
	c.must(err)
	return aws.ToString(out.CodeSha256)
}

// notification is a message of the topic, as a queue receives it.
type notification struct {
	Message           string
	MessageAttributes map[string]struct{ Value string }
}

// subscribe subscribes a team's queue to the topic. It returns a function that takes the messages that have arrived.
func (c *company) subscribe(team, filterPolicy string) (take func() []notification) {
	queues := sqs.NewFromConfig(c.config())
	queue, err := queues.CreateQueue(c.t.Context(), &sqs.CreateQueueInput{QueueName: &team})
	c.must(err)
	c.must(errorOf(sns.NewFromConfig(c.config()).Subscribe(c.t.Context(), &sns.SubscribeInput{
		TopicArn: new("arn:aws:sns:" + guideRegion + ":" + c.own + ":slipway-notifications"),
		Protocol: new("sqs"), Endpoint: new("arn:aws:sqs:" + guideRegion + ":" + c.own + ":" + team),
		Attributes: map[string]string{"FilterPolicy": filterPolicy},
	})))
	return func() []notification {
		out, err := queues.ReceiveMessage(c.t.Context(), &sqs.ReceiveMessageInput{QueueUrl: queue.QueueUrl, MaxNumberOfMessages: 10})
		c.must(err)
		messages := make([]notification, len(out.Messages))
		for i, m := range out.Messages {
			c.must(json.Unmarshal([]byte(*m.Body), &messages[i]))
		}
		return messages
	}
}
