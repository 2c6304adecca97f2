package runstore

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

type needy struct{}

func (*needy) Missing() string { return "wave" }

func TestADocumentThatLacksAFieldIsRefused(t *testing.T) {
	if err := Decode("k", []byte(`{"version":1}`), &needy{}); !format.IsRefused(err) {
		t.Error(err)
	}
}
