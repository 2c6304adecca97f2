package claims

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestRequestsThatArriveDuringAWriteShareTheNextOne(t *testing.T) {
	for failing, want := range map[int][]int{0: {1, 4}, 1: {1, 4}, 2: {1, 4, 3}} {
		synctest.Test(t, func(t *testing.T) {
			var b Batches
			var sizes []int
			var callers sync.WaitGroup
			errs := make([]error, 5)
			for i := range errs {
				callers.Go(func() {
					errs[i] = b.join(t.Context(), "document", &request{}, func(batch []*request) error {
						sizes = append(sizes, len(batch))
						time.Sleep(time.Second)
						if len(sizes) == failing {
							return errors.New("broken")
						}
						return nil
					})
				})
				synctest.Wait()
			}
			callers.Wait()
			failed := len(slices.DeleteFunc(errs, func(err error) bool { return err == nil }))
			if !slices.Equal(sizes, want) || failed != min(failing, 1) || len(b.lines) > 0 {
				t.Errorf("write %d fails: got batches of %v, %d errors and %d lines, want batches of %v", failing, sizes, failed, len(b.lines), want)
			}
		})
	}
}
