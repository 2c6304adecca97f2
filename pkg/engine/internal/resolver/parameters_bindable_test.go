package resolver

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/template"
)

func TestASecretDefaultIsRestoredWhileAnotherParameterHasNoValue(t *testing.T) {
	for name, p := range map[string]*parameters{"kept": {kept: []string{"Other"}}, "not passed": {unpassed: []string{"Other"}}} {
		p.t = &template.Template{Parameters: map[string]*template.Parameter{"Password": {}, "Other": {}}}
		p.defaults = map[string]any{"Password": "hunter2"}
		if got := p.bindable().Parameters; len(got) != 1 || got["Password"].Default != "hunter2" {
			t.Errorf("%s: got %d parameters and the default %v, want only Password with its default", name, len(got), got["Password"].Default)
		}
		if got := p.t.Parameters["Password"].Default; got != nil {
			t.Errorf("%s: the shared template has the default %v, want no secret in it", name, got)
		}
	}
}
