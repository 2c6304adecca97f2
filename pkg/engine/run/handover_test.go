package run_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// foreignIDs is Cloud Control for a type whose identifier is not the SDK provider's physical ID.
type foreignIDs struct{ *layer }

func ownID(req provider.Request) provider.Request {
	id, translated := strings.CutPrefix(req.PhysicalID, "cc|")
	req.PhysicalID = id
	if !translated {
		req.PhysicalID = "unknown"
	}
	return req
}

func (f foreignIDs) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := f.layer.Create(ctx, req)
	progress.PhysicalID = "cc|" + progress.PhysicalID
	return progress, err
}

func (f foreignIDs) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := f.layer.Update(ctx, ownID(req))
	progress.PhysicalID = req.PhysicalID
	return progress, err
}

func (f foreignIDs) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	f.asked = append(f.asked, req)
	return f.layer.Delete(ctx, ownID(req))
}

func (f foreignIDs) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	return f.layer.Read(ctx, ownID(req))
}

// fixedDelay is an SDK provider that can't change DelaySeconds.
type fixedDelay struct{ *layer }

func (d fixedDelay) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.Properties["DelaySeconds"] != req.Previous["DelaySeconds"] {
		return provider.Progress{}, &provider.Error{Kind: provider.KindImmutable, Code: "NotUpdatable", NoEffect: true}
	}
	return d.layer.Update(ctx, req)
}

// bothRoutes gives queues an SDK provider that can't set KmsMasterKeyId, and Cloud Control.
func bothRoutes(t *testing.T, title string) (w *world, control *layer) {
	t.Helper()
	w = newWorld(t, title)
	w.strays, control = true, &layer{cloud: w.cloud} // the state may name a resource by Cloud Control's identifier
	w.engine.Providers = &provider.Registry{
		Direct: map[string]provider.Provider{"AWS::SQS::Queue": fixedDelay{&layer{cloud: w.cloud}}}, CloudControl: foreignIDs{control},
		Provisionable: func(string) bool { return true },
		Identifier:    func(req provider.Request) string { return "cc|" + req.PhysicalID },
		Unhandled: func(_ string, given []string) []string {
			return slices.DeleteFunc(slices.Clone(given), func(p string) bool { return p != "KmsMasterKeyId" })
		},
	}
	return w, control
}

func prefers(types ...string) func(*request.Options) {
	return func(o *request.Options) { o.CloudControl = types }
}

func TestAnUpdateGoesToCloudControlWithoutRecreatingTheResource(t *testing.T) {
	for name, c := range map[string]struct {
		properties object
		option     func(*request.Options)
		handedOver int
	}{
		"a property that the provider lacks":        {object{"KmsMasterKeyId": "k"}, prefers(), 1},
		"a property that the provider can't change": {object{"DelaySeconds": 5}, prefers(), 1},
		"a type that the user chose":                {object{"VisibilityTimeout": 5}, prefers("aws::sqs::*"), 1},
		"all types":                                 {object{"VisibilityTimeout": 5}, prefers("all"), 1},
		"another type":                              {object{"VisibilityTimeout": 5}, prefers("AWS::S3::Bucket"), 0},
	} {
		w, control := bothRoutes(t, name)
		w.succeeded(w.deploy(one("Q", queue(object{}))))
		w.cloud.forget()
		w.succeeded(w.deploy(one("Q", queue(c.properties)), c.option), calls("update Q"))
		r := w.record("App").Resources["Q"]
		same(w, "the calls of Cloud Control", c.handedOver, len(control.asked))
		same(w, "the ID and the route in the state", [2]string{"Q-1", "sdk"}, [2]string{r.PhysicalID, r.ProvisionedBy})
		w.succeeded(w.destroy(), lives(0))
	}
}

func TestAChosenTypeIsCreatedAndDeletedThroughCloudControl(t *testing.T) {
	w, control := bothRoutes(t, "")
	w.succeeded(w.deploy(one("Old", queue(object{"DelaySeconds": 1}))))
	w.succeeded(w.deploy(one("New", queue(object{})), prefers("all")), lives(1))
	same(w, "the route", "cc-api", w.record("App").Resources["New"].ProvisionedBy)
	same(w, "what Cloud Control was asked for", [2]string{"New", "cc|Old-1"}, [2]string{control.asked[0].LogicalID, control.asked[1].PhysicalID})
}

func TestAReplacementThatDeletesFirstUsesTheProviderOfEachResource(t *testing.T) {
	w, _ := bothRoutes(t, "")
	w.succeeded(w.deploy(one("Q", queue(object{"QueueName": "q.fifo"}))))
	replace := func(o *request.Options) { o.Replace = true }
	w.succeeded(w.deploy(one("Q", queue(object{"QueueName": "q.fifo", "FifoQueue": true, "KmsMasterKeyId": "k"})), replace))
	same(w, "the resources", []string{"Q-2"}, w.cloud.exists())
	same(w, "the route", "cc-api", w.record("App").Resources["Q"].ProvisionedBy)
}
