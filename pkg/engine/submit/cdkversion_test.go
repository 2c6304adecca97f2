package submit

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

func TestTheCoveredCDKFollowsTheEmbeddedSchemas(t *testing.T) {
	if got := schema.Sources().ServiceSpec; got != "0.1.239" {
		t.Errorf("the schemas now come from service specification %s: update coveredCDK (%s), and then this test", got, coveredCDK)
	}
}
