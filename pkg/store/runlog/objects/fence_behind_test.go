package objects_test

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

// Before an operation starts, it writes a record that says so. Operations that start together share one write of run.json. If another
// process has taken the run over, the records of all of them must be rejected.
func TestAFenceRejectsEveryIntentOfAWave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bucket := &memory.Objects{}
		far := behind.New(intercept.Objects(func(_ intercept.Call, do func(objectstore.Store) error) error {
			time.Sleep(100 * time.Millisecond)
			return do(bucket)
		}), clock.Real{}, objects.Kind)
		log := &objects.Store{Objects: far, Behind: far}
		h, err := log.CreateRun(t.Context(), runlog.Header{RunID: "r", Status: runlog.StatusOpen, Epoch: 1, CreatedAt: time.Now()})
		if err != nil {
			t.Fatal(err)
		}
		if err := far.Wait(t.Context()); err != nil {
			t.Fatal(err)
		}
		h.Status, h.Epoch = runlog.StatusSettling, 2
		if _, err := (&objects.Store{Objects: bucket}).UpdateHeader(t.Context(), h); err != nil {
			t.Fatal(err)
		}
		var wave sync.WaitGroup
		for i := range 5 {
			wave.Go(func() {
				intent := runlog.Op{OpID: fmt.Sprint("op", i), Epoch: 1, Lease: runlog.Lease{Holder: "me"}}
				if _, err := log.PutOp(t.Context(), "r", runlog.StatusOpen, intent); err == nil {
					t.Errorf("the intent of %s was accepted, want an error", intent.OpID)
				}
			})
		}
		wave.Wait()
	})
}

// force-unlock fences a run from another process. The run's own process may recover it before it has tried any other write.
func TestAProcessCanRecoverItsOwnRunThatAnotherHasFenced(t *testing.T) {
	for name, write := range map[string]func(*objects.Store, runlog.Header) error{
		"an operation": func(log *objects.Store, h runlog.Header) error {
			_, err := log.PutOp(t.Context(), h.RunID, h.Status, runlog.Op{OpID: "op", Epoch: h.Epoch, Lease: runlog.Lease{Holder: "me"}})
			return err
		},
		"the header": func(log *objects.Store, h runlog.Header) error {
			_, err := log.UpdateHeader(t.Context(), h)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			bucket := &memory.Objects{}
			far := behind.New(bucket, clock.Real{}, objects.Kind)
			log := &objects.Store{Objects: far, Behind: far}
			h, err := log.CreateRun(t.Context(), runlog.Header{RunID: "r", Status: runlog.StatusOpen, Epoch: 1, CreatedAt: time.Now()})
			if err != nil {
				t.Fatal(err)
			}
			if err := far.Wait(t.Context()); err != nil {
				t.Fatal(err)
			}

			h.Status = runlog.StatusSettling
			h.Epoch++
			fenced, err := (&objects.Store{Objects: bucket}).UpdateHeader(t.Context(), h)
			if err != nil {
				t.Fatal(err)
			}

			if err := write(log, fenced); err != nil {
				t.Errorf("the recovery's write fails: %v", err)
			}
		})
	}
}
