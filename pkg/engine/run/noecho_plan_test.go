package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAPlanWarnsWhenADeployedParameterBecomesNoEcho(t *testing.T) {
	w := secretWorld(t)
	plain := hidden(object{"DisplayName": ref("Password")}, object{})
	plain["Parameters"] = object{"Password": object{"Type": "String"}}
	w.succeeded(w.deployWith(plain, password(firstPassword)))
	h := w.deployWith(hidden(object{"DisplayName": ref("Password")}, object{}), password(firstPassword))
	if h.Result != runlog.ResultSucceeded || len(h.Diagnostics) != 1 || !strings.Contains(h.Diagnostics[0].Next, "slipway scrub") {
		t.Errorf("the deploy is %s, with %+v", h.Result, h.Diagnostics)
	}
	h = w.deployWith(hidden(object{"DisplayName": ref("Password")}, object{}), password(secondPassword))
	if len(h.Diagnostics) != 0 || w.record("App").Resources["A"].Properties["DisplayName"] != "***" {
		t.Errorf("an update redacts the value and needs no warning, but the deploy says %+v", h.Diagnostics)
	}
}

func TestAPlanRefusesToReadAnSSMValueThatIsMadeFromASecret(t *testing.T) {
	w := secretWorld(t)
	reading := func(value any) object {
		template := hidden(object{"DisplayName": value}, object{})
		template["Resources"].(object)["Stored"] = object{"Type": "AWS::SSM::Parameter", "Properties": object{"Type": "String", "Value": ref("Password")}}
		return template
	}
	h := w.deployWith(reading(object{"Fn::GetAtt": []any{"Stored", "Value"}}), password(firstPassword))
	if h.Result != runlog.ResultFailed || !told(h, "Stored.Value") || len(w.children(h.RunID)) != 0 {
		t.Fatalf("the deploy is %s, with %+v", h.Result, h.Diagnostics)
	}
	w.succeeded(w.deployWith(reading(ref("Password")), password(firstPassword)))
}
