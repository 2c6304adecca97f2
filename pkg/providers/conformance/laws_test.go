package conformance

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/smithy-go/middleware"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	queues "github.com/slipway-cdk/slipway/pkg/providers/sdk/sqs"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// fakeSQS keeps queues in memory. A queue's URL is its name.
type fakeSQS map[string]*struct{ attributes, tags map[string]any }

func (f fakeSQS) respond(r *http.Request, sent string) (int, string) {
	in := sdktest.Object(sent)
	operation := awsmiddleware.GetOperationName(r.Context())
	name := sdk.Text(in["QueueName"]) + sdk.Text(in["QueueUrl"])
	if operation == "CreateQueue" && f[name] == nil {
		f[name] = &struct{ attributes, tags map[string]any }{sdk.Filled(in["Attributes"], map[string]any{"QueueArn": "arn:" + name}), sdk.Filled(in["tags"], nil)}
	}
	q := f[name]
	if q == nil {
		return http.StatusBadRequest, `{"__type":"QueueDoesNotExist"}`
	}
	switch operation {
	case "SetQueueAttributes":
		maps.Copy(q.attributes, sdk.Filled(in["Attributes"], nil))
		maps.DeleteFunc(q.attributes, func(_ string, v any) bool { return v == "" })
	case "TagQueue":
		maps.Copy(q.tags, sdk.Filled(in["Tags"], nil))
	case "UntagQueue":
		maps.DeleteFunc(q.tags, func(key string, _ any) bool { return slices.Contains(sdk.Texts(in["TagKeys"]), key) })
	case "DeleteQueue":
		delete(f, name)
	}
	return http.StatusOK, text(map[string]any{"QueueUrl": name, "Attributes": q.attributes, "Tags": q.tags})
}

type (
	queueKind = sdk.Kind[*sqs.Client]
	queueCall = sdk.Call[*sqs.Client]
)

// auditOfQueue checks the real SQS queue provider against the rules that all providers must obey. The function "plant" first modifies the
// provider, for example to add a bug.
func auditOfQueue(t *testing.T, plant func(*queueKind)) error {
	t.Helper()
	service := queues.Service().(sdk.Service[*sqs.Client])
	plant(&service.Kinds[0])
	l := &lab{
		clock: clocktest.NewFake(time.Unix(1e9, 0)), wire: new(Recorder), tap: &tap{next: sdktest.Service(fakeSQS{}.respond)},
		account: "123456789012", region: "eu-west-1", yield: func(time.Duration) {},
	}
	providers := service.Providers(sdk.Env{Clock: l.clock, Config: func(_, region string) aws.Config {
		return aws.Config{
			Region: region, HTTPClient: l.tap, Credentials: credentials.NewStaticCredentialsProvider("a", "b", ""),
			APIOptions: []func(*middleware.Stack) error{l.wire.Middleware},
		}
	}})
	l.open = func(typeName string) provider.Provider { return providers[typeName] }
	c := Case{
		Type: "AWS::SQS::Queue", Named: true,
		Properties: sdktest.Object(`{"QueueName": "q", "DelaySeconds": 5, "VisibilityTimeout": 60, "MessageRetentionPeriod": 3600,
			"RedriveAllowPolicy": {"redrivePermission": "byQueue", "sourceQueueArns": ["arn:one"]}}`),
		Change: sdktest.Object(`{"DelaySeconds": 7, "VisibilityTimeout": 90, "MessageRetentionPeriod": 86400, "Tags": [{"Key": "theirs", "Value": "1"}],
			"RedriveAllowPolicy": {"redrivePermission": "byQueue", "sourceQueueArns": ["arn:one", "arn:two"]}}`),
		Replace: sdktest.Object(`{"QueueName": "r"}`),
		Removed: sdktest.Object(`{"DelaySeconds": 0}`),
	}

	queue := &life{lab: l, c: c}
	if err := queue.checkLaws(); err != nil {
		return err
	}
	return errors.Join(queue.checkDefaults([]string{"DelaySeconds"}), queue.checkReplacements(t))
}

// before modifies the SQS queue provider k so that it calls the function "first" each time before it updates the queue's attributes.
func before(k *queueKind, first func(context.Context, *queueCall) error) {
	put := k.Facets[0].Put
	k.Facets[0].Put = func(ctx context.Context, c *queueCall) error { return errors.Join(first(ctx, c), put(ctx, c)) }
}

func TestEachLawCatchesAPlantedFault(t *testing.T) {
	if err := auditOfQueue(t, func(*queueKind) {}); err != nil {
		t.Fatalf("without a fault: %v", err)
	}
	caught := map[law]bool{}
	for _, c := range []struct {
		law   law
		fault string
		plant func(k *queueKind)
	}{
		{onlyWhatChanged, "an update sends the unchanged properties too", func(k *queueKind) {
			before(k, func(_ context.Context, c *queueCall) error { c.Previous = nil; return nil })
		}},
		{changesApplied, "the read after an update returns what was sent", func(k *queueKind) {
			read := k.Read
			k.Read = func(ctx context.Context, c *queueCall) (sdk.Live, error) {
				live, err := read(ctx, c)
				live.Properties = sdk.Filled(c.Properties, live.Properties)
				return live, err
			}
		}},
		{levelsReached, "a read returns a raised retention in minutes", func(k *queueKind) {
			read := k.Read
			k.Read = func(ctx context.Context, c *queueCall) (sdk.Live, error) {
				live, err := read(ctx, c)
				if err == nil && sdk.Text(live.Properties["MessageRetentionPeriod"]) == "86400" {
					live.Properties["MessageRetentionPeriod"] = 1440
				}
				return live, err
			}
		}},
		{foreignUntouched, "a create in doubt adopts whatever has the name", func(k *queueKind) {
			find := k.Find
			k.LookFirst = false
			k.Find = func(ctx context.Context, c *queueCall) (sdk.Found, error) {
				found, err := find(ctx, c)
				found.Tags = c.Tags()
				return found, err
			}
		}},
		{foreignUntouched, "a delete strips what others have added", func(k *queueKind) {
			k.Prepare = func(ctx context.Context, c *queueCall) error {
				out, err := c.Client.ListQueueTags(ctx, &sqs.ListQueueTagsInput{QueueUrl: &c.PhysicalID})
				if err != nil {
					return err
				}
				return sdk.Err(c.Client.UntagQueue(ctx, &sqs.UntagQueueInput{QueueUrl: &c.PhysicalID, TagKeys: slices.Collect(maps.Keys(out.Tags))}))
			}
		}},
		{noHiddenDestruction, "an update deletes the queue and creates it again", func(k *queueKind) {
			before(k, func(ctx context.Context, c *queueCall) error {
				live, err := k.Read(ctx, c)
				if err != nil || !c.Changed("DelaySeconds") {
					return err
				}
				again := *c
				again.Properties = live.Properties
				return errors.Join(k.Delete(ctx, c), sdk.Err(k.Create(ctx, &again)))
			})
		}},
		{grantBeforeRevoke, "an update clears a policy before it writes the new one", func(k *queueKind) {
			before(k, func(ctx context.Context, c *queueCall) error {
				if !c.Changed("RedriveAllowPolicy") {
					return nil
				}
				return sdk.Err(c.Client.SetQueueAttributes(ctx, &sqs.SetQueueAttributesInput{QueueUrl: &c.PhysicalID, Attributes: map[string]string{"RedriveAllowPolicy": ""}}))
			})
		}},
		{deletionConfirmed, "a delete takes any NotFound for success", func(k *queueKind) {
			remove := k.Delete
			k.Delete = func(ctx context.Context, c *queueCall) error {
				return sdk.Errors{}.Unless(remove(ctx, c), provider.KindNotFound)
			}
		}},
		{noDiffAfterwards, "drift detection reads a default that the deploy does not", func(k *queueKind) {
			read := k.Read
			k.Read = func(ctx context.Context, c *queueCall) (sdk.Live, error) {
				live, err := read(ctx, c)
				if err == nil && len(c.Properties) == 0 {
					live.Properties["MaximumMessageSize"] = 1024
				}
				return live, err
			}
		}},
		{replacedCleanly, "a delete addresses the first queue, whichever it is asked for", func(k *queueKind) {
			remove := k.Delete
			k.Delete = func(ctx context.Context, c *queueCall) error {
				c.PhysicalID = "q"
				return remove(ctx, c)
			}
		}},
		{defaultsRemovable, "an update fails if a default leaves it nothing to send", func(k *queueKind) {
			before(k, func(_ context.Context, c *queueCall) error {
				if sdk.Text(c.Previous["DelaySeconds"]) == "0" && !c.Changed("DelaySeconds") {
					return sdk.Invalid("there is nothing to send")
				}
				return nil
			})
		}},
	} {
		err := auditOfQueue(t, c.plant)
		if err == nil {
			t.Errorf("%s: the laws find nothing", c.fault)
			continue
		}
		for line := range strings.Lines(err.Error()) {
			if !strings.HasPrefix(line, string(c.law)) {
				t.Errorf("%s: want only violations of %q, got %s", c.fault, c.law, line)
			}
		}
		caught[c.law] = true
	}
	for _, l := range laws {
		if !caught[l.law] {
			t.Errorf("%q has caught no fault", l.law)
		}
	}
}

func TestAnExemptionThatIsNotNeededIsAViolation(t *testing.T) {
	a := &audit{life: &life{c: Case{Type: "AWS::IAM::InstanceProfile"}}}

	a.judge(grantBeforeRevoke, "Roles", errors.New("access lapses"))
	if len(a.violations) != 0 {
		t.Fatalf("an exempt problem gives %v, want no violation", a.violations)
	}

	a.judge(grantBeforeRevoke, "Roles", nil)
	if len(a.violations) != 1 {
		t.Errorf("an exempt check that passes gives %v, want one violation", a.violations)
	}
}

func TestExemptionsNameTypesAndReasons(t *testing.T) {
	coverage := services.Coverage()
	for _, e := range exemptions {
		for name := range strings.FieldsSeq(e.types) {
			if e.reason == "" || !slices.ContainsFunc(coverage, func(c sdk.Coverage) bool { return c.Type == "AWS::"+name }) {
				t.Errorf("the exemption of %s from %q has no reason, or the type has no SDK provider", name, e.law)
			}
		}
	}
}

// TestEveryRetentionAndProtectionIsKnownToThePlan finds retention and protection settings by property name, so it also covers settings
// that no emulator supports.
func TestEveryRetentionAndProtectionIsKnownToThePlan(t *testing.T) {
	named := regexp.MustCompile(`Retention|DeletionProtection|DisableApiTermination`)
	lowered := [][2]any{{"7", "1"}, {true, false}, {"ACTIVE", "INACTIVE"}, {"prevent-all-deletion", "none"}}
	for _, c := range services.Coverage() {
		for _, name := range c.Handled {
			if named.MatchString(name) && !slices.ContainsFunc(lowered, func(v [2]any) bool { return planned(c.Type, name, v[0], v[1]).Destructive() }) {
				t.Errorf("a lower %s of %s is not destructive: add it to the Safeguards in package resourcetype", name, c.Type)
			}
		}
	}
}
