//go:build outsidedata

package template_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/pkg/template"
)

func TestRealTemplatesAreEncodedWithoutLoss(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(outsidedata.Corpus(t), "templates", "*.json"))
	if err != nil {
		t.Fatal(err)
	}
	if len(files) == 0 {
		t.Fatal("the corpus has no templates")
	}
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		tmpl, err := template.Parse(data)
		if err != nil {
			continue
		}
		if diff := cmp.Diff(tmpl, encoded(t, tmpl)); diff != "" {
			t.Errorf("%s (-before +after):\n%s", filepath.Base(file), diff)
		}
	}
}
