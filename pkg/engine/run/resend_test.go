package run_test

import (
	"context"
	"encoding/json"
	"maps"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// withTopic returns a template with the topic T, which has a custom name.
func withTopic(more object) object {
	all := object{"T": topic(object{"TopicName": "news"})}
	maps.Copy(all, more)
	return resources(all)
}

func recreateTopic(o *request.Options) {
	o.Recreate = []string{"T"}
	o.Replace = true
}

// topicWorld has deployed a template, whose topic keeps its ID when it is recreated.
func topicWorld(t *testing.T, template object) *world {
	w := newWorld(t)
	w.cloud.script("create T", script{id: "news"})
	w.succeeded(w.deploy(template))
	w.cloud.forget()
	return w
}

func topicReader() object { return queue(object{"KmsMasterKeyId": ref("T"), "DelaySeconds": "5"}) }

func TestOnlyTheReferenceToARecreatedResourceIsSentAgain(t *testing.T) {
	ordered := queue(object{"KmsMasterKeyId": "news"})
	ordered["DependsOn"] = "T"
	template := withTopic(object{"Reader": topicReader(), "Ordered": ordered})
	w := topicWorld(t, template)
	w.succeeded(w.deploy(template, recreateTopic), calls("delete T", "create T", "update Reader"), silent("not written again"))
	update := w.cloud.steps("update Reader")[0]
	same(w, "the previous properties", map[string]any{"DelaySeconds": json.Number("5")}, update.previous)
	w.cloud.forget()
	w.succeeded(w.deploy(template), calls())
}

func TestACustomResourceIsNamedAndGetsNoRequestForARecreation(t *testing.T) {
	seed := object{"Type": "Custom::Seed", "Properties": object{"ServiceToken": "arn:aws:lambda:eu-west-1:1:function:f", "Topic": ref("T")}}
	template := withTopic(object{"Seed": seed})
	w := topicWorld(t, template)
	w.succeeded(w.deploy(template, recreateTopic), calls("delete T", "create T"), warns("Seed", "not written again"))
	w.succeeded(w.deploy(template), silent("not written again"))
}

func TestAStatefulDependentThatIsGoneIsNamedAndNotCreated(t *testing.T) {
	template := withTopic(object{"Reader": topicReader()})
	w := topicWorld(t, template)
	w.cloud.unread = func(context.Context, provider.Request) *provider.Error {
		return &provider.Error{Kind: provider.KindNotFound}
	}
	w.partial(w.deploy(template, recreateTopic), calls("delete T", "create T"), warns("Reader", "no longer exists"))
}

func TestADependentThatIsGoneIsCreatedWithoutADelete(t *testing.T) {
	template := withTopic(object{"Reader": topic(object{"DisplayName": ref("T")})})
	w := topicWorld(t, template)
	delete(w.cloud.live, w.record("App").Resources["Reader"].PhysicalID)
	w.cloud.script("create Reader", script{fails: failsUntil(2, provider.KindThrottled)})
	w.succeeded(w.deploy(template, recreateTopic), did(counts{Replaced: 2}))
	equal(t, 0, len(w.cloud.steps("delete Reader")), "it got %d deletes")
	w.accounted()
}

func TestAFailedResendIsNamedAndLeftToTheNextDeploy(t *testing.T) {
	template := withTopic(object{"Reader": topicReader()})
	w := topicWorld(t, template)
	w.cloud.script("update Reader", script{fails: fails(provider.KindAccessDenied)})
	w.partial(w.deploy(template, recreateTopic), warns("Reader", "not written again", "refused by the test"))
	w.cloud.script("update Reader", script{})
	w.cloud.forget()
	w.succeeded(w.deploy(template), calls("update Reader"), silent("not written again"))
}

func TestAResourceInItsOwnStackIsWrittenAgainByItsProvider(t *testing.T) {
	template := withTopic(object{"Reader": topicReader()})
	w := newWorld(t)
	f := withCloudFormation(w)
	w.cloud.script("create T", script{id: "news"})
	w.succeeded(w.deploy(template, func(o *request.Options) { o.CloudFormation = []string{"AWS::SQS::Queue"} }))
	was := w.record("App").Resources["Reader"]
	w.cloud.forget()
	w.succeeded(w.deploy(template, recreateTopic), calls("delete T", "create T", "update Reader"))
	equal(t, nil, w.cloud.steps("update Reader")[0].previous["KmsMasterKeyId"], "the previous reference is %v")
	same(w, "what ties it to its stack", ownstack.Of(was), ownstack.Of(w.record("App").Resources["Reader"]))
	f.retains(t, 1)
}

func TestADependentIsWrittenAgainAfterEveryCrash(t *testing.T) {
	template := withTopic(object{"Reader": topicReader()})
	failing := withTopic(object{"Reader": topicReader(), "Bad": topic(object{"DisplayName": ref("Reader")})})
	for name, next := range map[string]object{"a deploy": template, "a rollback": failing} {
		t.Run(name, func(t *testing.T) {
			atEveryCrash(t, func() (*world, func() *machine) {
				w := topicWorld(t, template)
				crashed := false
				return w, func() *machine {
					if crashed {
						return w.submitDeploy(template)
					}
					crashed = true
					return w.submitDeploy(next, recreateTopic)
				}
			}, func(w *world, h runlog.Header) {
				w.succeeded(h)
				stale := false
				for _, c := range w.cloud.calls {
					stale = c.step == "create T" || (stale && (c.step != "update Reader" || c.previous["KmsMasterKeyId"] != nil))
				}
				equal(t, false, stale, "the reader is stale: %v")
			})
		})
	}
}
