package sdk

import (
	"context"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// removeUnheeded removes a queue's DelaySeconds from the template. The service accepts the request, and the read returns live.
func removeUnheeded(t *testing.T, was, live string, adjust func(*Kind[*store], *provider.Request)) (done provider.Progress, reads int) {
	t.Helper()
	k := kind(ByName)
	k.Stable = nil
	k.Facets[0].Put = func(context.Context, *Call[*store]) error { return nil }
	k.Read = func(context.Context, *Call[*store]) (Live, error) {
		reads++
		return Live{Properties: map[string]any{"DelaySeconds": live}}, nil
	}
	req := update(map[string]any{"DelaySeconds": was}, map[string]any{})
	if adjust != nil {
		adjust(&k, &req)
	}

	b := newBench(t, k)
	done, err := b.runStep(b.p.Update, req)
	if err != nil {
		t.Fatal(err)
	}
	return done, reads
}

func TestARemovedPropertyThatKeepsItsValueCausesAWarning(t *testing.T) {
	done, reads := removeUnheeded(t, "731", "731", nil)

	if !strings.Contains(done.Warning, "DelaySeconds") {
		t.Errorf("the warning is %q, want it to name DelaySeconds", done.Warning)
	}
	if strings.Contains(done.Warning, "731") {
		t.Errorf("the warning %q quotes the value", done.Warning)
	}
	if reads != 1 {
		t.Errorf("the update has made %d reads, want 1", reads)
	}
}

func TestANumberThatItsOwnCallDeletesIsReadBack(t *testing.T) {
	k := kind(ByName)
	k.Type = "AWS::Logs::LogGroup"
	k.Stable = nil
	k.Facets = []Facet[*store]{{Properties: []string{"RetentionInDays"}, Put: func(context.Context, *Call[*store]) error { return nil }}}
	retained := map[string]any{"RetentionInDays": "7"}
	k.Read = func(context.Context, *Call[*store]) (Live, error) { return Live{Properties: retained}, nil }
	req := update(retained, map[string]any{})
	req.Type = k.Type

	b := newBench(t, k)
	done, err := b.runStep(b.p.Update, req)
	if err != nil {
		t.Fatal(err)
	}

	if !strings.Contains(done.Warning, "RetentionInDays") {
		t.Errorf("the warning is %q, want it to name RetentionInDays", done.Warning)
	}
}

func TestTheWarningOfTheReadBackFollowsThatOfTheProvider(t *testing.T) {
	done, _ := removeUnheeded(t, "731", "731", func(k *Kind[*store], _ *provider.Request) {
		k.Facets[0].Put = func(_ context.Context, c *Call[*store]) error {
			c.Warn("an action is denied")
			return nil
		}
	})

	if !strings.HasPrefix(done.Warning, "an action is denied; ") {
		t.Errorf("the warning is %q, want both warnings", done.Warning)
	}
}

func TestARemovalThatMayHaveWorkedCausesNoWarning(t *testing.T) {
	for name, c := range map[string]struct {
		was, live string
		adjust    func(*Kind[*store], *provider.Request)
	}{
		"the value was reset":       {was: "731", live: "0"},
		"the value was the default": {was: "0", live: "0"},
		"the deploy does not wait":  {"731", "731", func(_ *Kind[*store], r *provider.Request) { r.Wait = provider.WaitNone }},
	} {
		if done, _ := removeUnheeded(t, c.was, c.live, c.adjust); done.Warning != "" {
			t.Errorf("%s: the warning is %q, want none", name, done.Warning)
		}
	}
}
