package sdk

import (
	"context"
	"strings"
	"testing"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// untagged returns a Kind that simulates a role that may create resources but not tag them.
func untagged(identity Identity) Kind[*store] {
	k := kind(identity)
	create := k.Create
	k.Create = func(ctx context.Context, c *Call[*store]) (string, error) {
		if len(c.Tags()) > 0 {
			return "", &smithy.GenericAPIError{Code: "AccessDenied", Message: "User: u is not authorized to perform: sqs:TagQueue on resource: q because no identity-based policy allows the sqs:TagQueue action"}
		}
		return create(ctx, c)
	}
	return k
}

func TestAResourceIsCreatedWithoutTheMarkIfTaggingIsDenied(t *testing.T) {
	for name, fail := range map[string]func(string, bool) error{
		"every answer arrives": nil, "the create's answer is lost": once("Create", true, errLost), "the create is lost": once("Create", false, errLost),
	} {
		b := newBench(t, untagged(ByName))
		b.store.fail = fail
		p, err := b.runStep(b.p.Create, request(map[string]any{"QueueName": "q"}))
		if err != nil || !p.Done || b.store.created != 1 || b.store.things["q"].tags != nil {
			t.Errorf("%s: %d made, %+v, %v", name, b.store.created, p, err)
		}
	}
}

func TestAResourceWithoutTheMarkIsFoundByTheNextProcess(t *testing.T) {
	b := newBench(t, untagged(ByName))
	req := request(map[string]any{"QueueName": "q"})
	before, err := b.p.Create(t.Context(), req)
	if err != nil || before.Handle == nil || b.store.created != 0 {
		t.Fatalf("what follows is not known before it is done: %+v, %v", before, err)
	}
	if _, err := b.p.Poll(t.Context(), req, *before.Handle); err != nil || b.store.created != 1 {
		t.Fatalf("got %v and %d resources, want no error and 1", err, b.store.created)
	}
	req.Repeat = true
	p, err := b.runStep(func(ctx context.Context, r provider.Request) (provider.Progress, error) {
		return b.p.Poll(ctx, r, *before.Handle)
	}, req)
	if err != nil || p.PhysicalID != "q" || b.store.created != 1 {
		t.Errorf("%d made, %+v, %v", b.store.created, p, err)
	}
}

func TestACreateWithoutTheMarkAdoptsNoForeignResource(t *testing.T) {
	b := newBench(t, untagged(ByName))
	b.store.things["q"] = &thing{properties: map[string]any{}}
	if p, err := b.runStep(b.p.Create, request(map[string]any{"QueueName": "q"})); !provider.IsAlreadyExists(err) {
		t.Errorf("got %+v, %v; want AlreadyExists", p, err)
	}
}

func TestTheDenialOfRequiredTagsIsReported(t *testing.T) {
	needed := untagged(ByName)
	needed.NeedsMark = true
	for name, c := range map[string]struct {
		kind       Kind[*store]
		properties map[string]any
		why        string
	}{
		"the template's":              {untagged(ByName), map[string]any{"QueueName": "q", "Tags": []any{map[string]any{"Key": "team", "Value": "a"}}}, "gives it tags"},
		"the only way to know it":     {untagged(ByMark), map[string]any{}, "Slipway knows its own by a tag"},
		"others are read by the mark": {needed, map[string]any{"QueueName": "q"}, "Slipway knows its own by a tag"},
	} {
		b := newBench(t, c.kind)
		_, err := b.runStep(b.p.Create, request(c.properties))
		if !provider.IsAccessDenied(err) || !strings.Contains(err.Error(), "needs sqs:TagQueue, because") || !strings.HasSuffix(err.Error(), c.why) || b.store.created != 0 {
			t.Errorf("%s: %d made, %v", name, b.store.created, err)
		}
	}
}
