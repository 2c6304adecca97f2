package sdk

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func hasCode(err error, code string) bool {
	failure, ok := errors.AsType[*provider.Error](err)
	return ok && failure.Code == code
}

func TestAnUpdateIsReadBack(t *testing.T) {
	const never = 24 * time.Hour
	for _, c := range []struct {
		name string
		// busy is how long the service reports that the update is in progress. shown is how long it takes until reads return the new value.
		busy, shown time.Duration
		change      func(*provider.Request)
		fails       bool
		unrestored  bool
	}{
		{name: "a change that shows at once"},
		{name: "a change that shows late", shown: 4 * time.Minute},
		{name: "a change that is dropped", shown: never, fails: true},
		{name: "the patience starts when the service has ended its work", busy: 20 * time.Minute, shown: 24 * time.Minute},
		{name: "no-wait leaves it pending", shown: never, change: func(r *provider.Request) { r.Wait = provider.WaitNone }},
		{name: "a revert that shows late", shown: 4 * time.Minute, change: undoing},
		{name: "a revert that is dropped", shown: never, change: undoing, unrestored: true},
	} {
		k := kind(ByName)
		var b *bench
		var begun time.Time
		k.Facets[0].Put = func(context.Context, *Call[*store]) error { return nil }
		k.Stable = func(context.Context, *Call[*store]) (Level, error) {
			// The fake service reports the resource as stable at first, as if it had not started the change yet. It is then busy until
			// c.busy has passed.
			if since := b.clock.Now().Sub(begun); since > 0 && since < c.busy {
				return Usable, nil
			}
			return Settled, nil
		}
		k.Read = func(context.Context, *Call[*store]) (Live, error) {
			if b.clock.Now().Sub(begun) < c.shown {
				return Live{Properties: map[string]any{"DelaySeconds": 1}}, nil
			}
			return Live{Properties: map[string]any{"DelaySeconds": 2}}, nil
		}
		b = newBench(t, k)
		begun = b.clock.Now()
		req := update(map[string]any{"DelaySeconds": "1"}, map[string]any{"DelaySeconds": "2"})
		if c.change != nil {
			c.change(&req)
		}
		p, err := b.runStep(b.p.Update, req)
		if hasCode(err, CodeNotApplied) != c.fails || err != nil && !c.fails || c.shown < never && p.Observed["DelaySeconds"] != 2 {
			t.Errorf("%s: it ends with %v and has read %v", c.name, err, p.Observed)
		}
		if (p.NotInForce != nil) != c.unrestored {
			t.Errorf("%s: it reports %+v as unrestored", c.name, p.NotInForce)
		}
	}
}

func undoing(r *provider.Request) { r.Undoing = true }

func TestARollbackReportsARemovedValueThatStaysUnlessAWSCannotRevertIt(t *testing.T) {
	for _, irreversible := range []bool{false, true} {
		done, _ := removeUnheeded(t, "731", "731", func(k *Kind[*store], r *provider.Request) {
			r.Undoing = true
			k.Facets[0].Put = func(_ context.Context, c *Call[*store]) error {
				if irreversible {
					c.Irreversible("DelaySeconds")
				}
				return nil
			}
		})

		if (done.NotInForce == nil) != irreversible {
			t.Errorf("with irreversible=%t, the rollback reports %+v", irreversible, done.NotInForce)
		}
	}
}
