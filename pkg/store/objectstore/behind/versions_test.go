package behind_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
)

// deploymentOf returns the stored heads of a deployment and of its n stacks.
func deploymentOf(t *testing.T, s *behind.Store, n int) (app *head, stacks []*head) {
	t.Helper()
	app = &head{store: s, key: "app/head"}
	app.create(t)
	for i := range n {
		run := fmt.Sprint("stack", i)
		s.SetParent(run, "app")
		stacks = append(stacks, &head{store: s, key: run + "/head"})
		stacks[i].create(t)
	}
	if err := s.Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
	return app, stacks
}

// endStacks ends each stack, and reports that in the deployment's head before the next one ends. It then ends the deployment.
func endStacks(t *testing.T, app *head, stacks []*head) {
	t.Helper()
	for _, stack := range stacks {
		_, err := stack.add(t.Context(), "result")
		put(t, app.store, strings.Replace(stack.key, "head", "last", 1))
		_, appErr := app.add(t.Context(), stack.key)
		if err := errors.Join(err, appErr); err != nil {
			t.Fatal(err)
		}
	}
	put(t, app.store, "app/last")
}

func TestStacksThatEndTogetherTakeTheRoundTripsOfOne(t *testing.T) {
	for _, n := range []int{1, 2, 12} {
		synctest.Test(t, func(t *testing.T) {
			d := &slowStore{latency: always(time.Second)}
			s := d.store()
			app, stacks := deploymentOf(t, s, n)
			began := time.Now()
			put(t, s, "stack0/doc")
			for _, stack := range stacks { // The first stack's end gives the others a version without their result.
				if _, err := stack.add(t.Context(), "progress"); err != nil {
					t.Fatal(err)
				}
			}
			endStacks(t, app, stacks)
			if err := s.Wait(t.Context()); err != nil {
				t.Fatal(err)
			}
			if trips := int(time.Since(began) / time.Second); trips != 4 {
				t.Errorf("%d stacks took %d round trips, want 4: a document, their results, the deployment's result and its last event", n, trips)
			}
			if got := strings.Fields(d.Bodies("")[app.key]); !slices.Equal(got, app.names) {
				t.Errorf("the deployment reports %q, want %q", got, app.names)
			}
		})
	}
}

func TestMergedVersionsKeepTheOrderOfWrites(t *testing.T) {
	for name, failing := range map[string]string{"all writes succeed": "", "a stack's result fails": "stack1/head", "the merged write fails": "app/head"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				objects := &memory.Objects{}
				gates := map[string]chan struct{}{"stack0/head": make(chan struct{}), "stack1/head": make(chan struct{}), "app/head": make(chan struct{})}
				var ending atomic.Bool
				s := behind.New(intercept.Objects(func(call intercept.Call, do func(objectstore.Store) error) error {
					if gate := gates[call.Of]; gate != nil && ending.Load() {
						if body, _ := call.Entry.([]byte); strings.Contains(string(body), "stack1") && objects.Bodies("")["stack1/head"] == "" {
							t.Error("the deployment reports a result that is not stored")
						}
						<-gate
						if call.Of == failing {
							return errBroken
						}
					}
					return do(objects)
				}), clock.Real{}, kindOf)
				app, stacks := deploymentOf(t, s, 2)
				ending.Store(true)
				endStacks(t, app, stacks)
				for _, key := range []string{"stack0/head", "stack1/head", "app/head"} {
					synctest.Wait()
					if objects.Bodies("")["app/last"] != "" {
						t.Errorf("the last event was stored before %s", key)
					}
					close(gates[key])
				}
				err := s.Wait(t.Context())
				ended := objects.Bodies("")["app/last"] != ""
				if succeeds := failing == ""; ended != succeeds || (err == nil) != succeeds {
					t.Errorf("got error %v and ended=%t, want an end only without a failure", err, ended)
				}
			})
		})
	}
}
