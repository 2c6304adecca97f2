package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func (w *world) submitWatched(template object, wait provider.WaitMode) *machine {
	return w.submit(order{template: template, options: request.Options{Wait: wait}, change: func(r *request.Request) { r.Watch = true }})
}

func TestAWatchDoesNotTakeOverTheWaitForAnUnfinishedResource(t *testing.T) {
	t.Run("it keeps the mark of an update, postpones the deletes, and deploys a fix", func(t *testing.T) {
		w, c, _ := cancelledWeb(t)
		c.onPoll = func() { t.Fatal("the watch waits for the unfinished service") }

		w.succeeded(w.finish(w.submitWatched(webAt("bad"), provider.WaitDefault)), marked("Service"), lives(4))
		w.succeeded(w.finish(w.submitWatched(webAt("fixed"), provider.WaitDefault)), marked())

		same(w, "the writes", []string{"after bad", "fixed", "after fixed"}, c.writes)
	})

	t.Run("it waits only until a create is usable", func(t *testing.T) {
		w, c := newCrashingWorld(t)
		c.cancelled(w, w.submitDeploy(webAt("bad")))
		c.onPoll = func() { t.Fatal("the watch waits for the unfinished service") }

		w.succeeded(w.finish(w.submitWatched(one("Service", showing("bad")), provider.WaitDefault)), marked("Service"))
	})

	t.Run("it does with --full-wait", func(t *testing.T) {
		w, c, _ := cancelledWeb(t)
		c.onPoll = func() { c.repaired = true }

		w.succeeded(w.finish(w.submitWatched(webAt("bad"), provider.WaitFull)), marked(), lives(3))
	})
}
