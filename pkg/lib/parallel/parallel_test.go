package parallel

import (
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestResultsAndErrorsFollowTheOrderOfTheItems(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		items := []time.Duration{3 * time.Second, time.Second, 2 * time.Second}
		began := time.Now()
		got, err := Map(items, func(d time.Duration) (time.Duration, error) {
			time.Sleep(d)
			return d, nil
		})
		if took := time.Since(began); err != nil || !slices.Equal(got, items) || took != 3*time.Second {
			t.Errorf("got %v, %v after %v, want %v after 3s", got, err, took, items)
		}
		err = Each(items, func(d time.Duration) error {
			time.Sleep(d)
			return fmt.Errorf("%v", d)
		})
		if err == nil || err.Error() != "3s" {
			t.Errorf("got %v, want the error of the first item", err)
		}
	})
}

func TestAnErrorStopsTheCallsThatWait(t *testing.T) {
	var calls atomic.Int64
	err := Each(make([]int, 10*limit), func(int) error { return fmt.Errorf("call %d", calls.Add(1)) })
	if err == nil || calls.Load() > limit+1 {
		t.Errorf("got %v after %d calls, want an error after at most %d", err, calls.Load(), limit+1)
	}
}

func TestACallThatEndsItsGoroutineEndsTheCaller(t *testing.T) {
	returned := make(chan bool, 1)
	go func() {
		defer close(returned)
		_ = Each([]bool{false, true}, func(dies bool) error {
			if dies {
				runtime.Goexit()
			}
			return nil
		})
		returned <- true
	}()
	if <-returned {
		t.Error("Each has returned without the result of a call")
	}
}
