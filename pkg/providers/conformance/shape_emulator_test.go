//go:build emulators

package conformance

import (
	"os"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/measured"
)

// TestShapes checks that the IDs and attributes that the SDK providers return have the recorded formats. It covers the cases that the
// emulator can create.
func TestShapes(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	recorded, err := readShapes()
	if err != nil {
		t.Fatal(err)
	}
	emulator := emulated.Name()
	for _, c := range cases {
		r, err := measured.Read[results]("results", c.Name)
		if err != nil {
			t.Fatal(err)
		}
		if result := r[emulator]["create"]; result != pass && !strings.HasPrefix(result, "passes without") {
			continue
		}
		for _, d := range c.Differs {
			if d.Emulator == emulator && d.Check == "create" {
				c = c.less(d.Properties)
			}
		}
		t.Run(c.Name, func(t *testing.T) {
			l := &life{lab: newLab(t), c: c}
			if err := l.prepare(); err != nil {
				t.Fatal(err)
			}
			s, err := l.shapeOf(os.Getenv("SLIPWAY_TEST_ENDPOINT"))
			if err != nil {
				t.Fatal(err)
			}
			if err := l.deleteDependencies(); err != nil {
				t.Error(err)
			}
			if golden.Update() {
				if recorded[c.Name] == nil {
					recorded[c.Name] = map[string]shape{}
				}
				recorded[c.Name][emulator] = s
				return
			}
			for _, d := range s.differences(map[string]shape{emulator: recorded[c.Name][emulator]}) {
				t.Errorf("%s: run with SLIPWAY_TEST_UPDATE=1", d)
			}
		})
	}
	if golden.Update() && !t.Failed() {
		if err := recorded.write(); err != nil {
			t.Fatal(err)
		}
	}
}
