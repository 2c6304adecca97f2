package sandbox

import (
	"errors"
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/race"
)

func TestANewDirectoryCanBeOpenedConcurrently(t *testing.T) {
	for range 20 {
		dir := t.TempDir()
		if err := errors.Join(race.All(8, func(int) error {
			s, err := Open(bg, dir, Options{})
			if err != nil {
				return err
			}
			list, err := s.List(bg, Filter{})
			if len(list) > 0 {
				err = fmt.Errorf("a new sandbox holds %v", list)
			}
			return errors.Join(err, s.Close())
		})...); err != nil {
			t.Error(err)
		}
	}
}
