//go:build emulators

package endtoend

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	sqstypes "github.com/aws/aws-sdk-go-v2/service/sqs/types"

	install "github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// rule returns the name of one of a control plane's EventBridge rules.
func (c lockedDownAccount) rule(plane, logicalID string) *string {
	out, err := eventbridge.NewFromConfig(c.cfg).ListRules(c.Context(), &eventbridge.ListRulesInput{NamePrefix: new(install.StackName(plane) + "-" + logicalID)})
	if err != nil || len(out.Rules) != 1 {
		c.Fatalf("the rules for %s are %+v, %v; want one", logicalID, out, err)
	}
	return out.Rules[0].Name
}

// shortenSweepInterval makes EventBridge run the control plane's periodic cleanup every minute, which is the shortest possible interval.
func (c lockedDownAccount) shortenSweepInterval(plane string) {
	c.ok(eventbridge.NewFromConfig(c.cfg).PutRule(c.Context(), &eventbridge.PutRuleInput{Name: c.rule(plane, "Sweep"), ScheduleExpression: new("rate(1 minute)")}))
}

func (c lockedDownAccount) selfTest(plane string) {
	command := []string{"doctor", "--self-test", "--yes"}
	c.admin.prints(c.T, command[:2], 1, "Until the test ends, the admission policy lets you", "approval is needed")

	c.Logf("%s", c.admin.prints(c.T, command, 0, "ok self-test: inbox, rollback", "ok self-test: sweep", "the model has"))
	c.hasQueues("SlipwaySelfTest", 0)
	for bucket, prefix := range map[string]string{"cdkd-state-" + c.id: "", plane + "-" + c.id + "-" + region: "inbox/"} {
		left, err := (&s3store.Store{Client: s3store.NewClient(c.cfg, ""), Bucket: bucket}).List(c.Context(), prefix, objectstore.Bounds{})
		c.ok(nil, err)
		for _, info := range left {
			if strings.Contains(info.Key, "SlipwaySelfTest") || strings.Contains(info.Key, "self-test") {
				c.Errorf("the self-test has left %s", info.Key)
			}
		}
	}

	rules := eventbridge.NewFromConfig(c.cfg)
	for _, id := range []string{"InboxObject", "Sweep"} {
		name := c.rule(plane, id)
		c.ok(rules.DisableRule(c.Context(), &eventbridge.DisableRuleInput{Name: name}))
		c.admin.prints(c.T, command, 1, *name+" is disabled")
		c.ok(rules.EnableRule(c.Context(), &eventbridge.EnableRuleInput{Name: name}))
	}
}

// retryUndelivered fills the dead-letter queue as Lambda and EventBridge would, and then tests `doctor --retry-undelivered`.
func (c lockedDownAccount) retryUndelivered(plane string) {
	queues := sqs.NewFromConfig(c.cfg)
	found, err := queues.ListQueues(c.Context(), &sqs.ListQueuesInput{QueueNamePrefix: new(install.StackName(plane))})
	c.ok(nil, err)
	send := func(body string, attributes map[string]string) {
		in := &sqs.SendMessageInput{QueueUrl: &found.QueueUrls[0], MessageBody: &body, MessageAttributes: map[string]sqstypes.MessageAttributeValue{}}
		for name, value := range attributes {
			in.MessageAttributes[name] = sqstypes.MessageAttributeValue{DataType: new("String"), StringValue: &value}
		}
		c.ok(queues.SendMessage(c.Context(), in))
	}
	janitor := "arn:aws:lambda:" + region + ":" + c.id + ":function:" + plane + "-janitor"
	send(`{"requestContext": {"functionArn": "`+janitor+`:$LATEST", "condition": "RetriesExhausted"}, "requestPayload": {"action": "collect"}}`, nil)
	send(`{}`, map[string]string{"RULE_ARN": "rule/" + *c.rule(plane, "Sweep"), "TARGET_ARN": janitor, "ERROR_CODE": "THROTTLING"})
	send("something else", nil)

	retry := []string{"doctor", "--retry-undelivered", "--yes"}
	c.admin.prints(c.T, retry[:1], 0, "queue has 3", "collect for "+plane+"-janitor (RetriesExhausted)", "(THROTTLING)")
	c.admin.prints(c.T, retry[:2], 1, "approval is needed")
	c.admin.prints(c.T, retry, 1, "2 of 3 were delivered", "unknown format stays in the queue")
	c.admin.prints(c.T, retry, 1, "0 of 1 were delivered")
	(&world{T: c.T}).until("the janitor has got the event", func(ctx context.Context) (bool, error) {
		out, err := cloudwatchlogs.NewFromConfig(c.cfg).FilterLogEvents(ctx, &cloudwatchlogs.FilterLogEventsInput{
			LogGroupName: new("/aws/lambda/" + plane + "-janitor"), FilterPattern: new("collect"),
		})
		return err == nil && len(out.Events) > 0, err
	})
}
