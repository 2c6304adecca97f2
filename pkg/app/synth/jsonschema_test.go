package synth

import (
	"reflect"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/shapes"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
)

func TestJSONSchemas(t *testing.T) {
	s := shapes.Of(t, cdkJSON{}, shapes.Options{Written: true, Own: map[reflect.Type]*shapes.Schema{
		reflect.TypeFor[words](): shapes.OneOrList(), reflect.TypeFor[patterns](): shapes.OneOrList(),
	}})
	settings := shapes.Of(t, section{}, shapes.Options{Written: true})
	s.Properties["context"].Properties = map[string]*shapes.Schema{"slipway": {Properties: settings.Properties}}
	shapes.Keep(t, "cdk-file", "What Slipway reads of cdk.json and ~/.cdk.json", s)
	shapes.Agree(t, "cdk-file", func(b []byte) error { return input.Decode(b, &cdkJSON{}) }, map[string]bool{
		`{"app": "go run .", "watch": {"include": "**", "exclude": ["a"]}, "requireApproval": "never"}`: true,
		`{"app": ["node", "app.js"], "context": {"a": 1, "slipway": {"stateBucket": "b"}}}`:             true,
		`{"app": 1}`: false, `{"watch": {"include": [1]}}`: false, `{"context": []}`: false,
	})
}
