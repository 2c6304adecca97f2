package stackview

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

func TestATemplateIsShownWithoutItsLiteralSecrets(t *testing.T) {
	type object = map[string]any
	template := func(literal, joined any) object {
		secret := func(value any) object { return object{"Properties": object{"Name": "db", "SecretString": value}} }
		return object{"Resources": object{
			"Literal":          secret(literal),
			"Given":            secret(object{"Ref": "Password"}),
			"Fn::ForEach::All": []any{"X", []any{"a"}, object{"Joined${X}": secret(joined)}},
		}}
	}

	got := template("hunter2", object{"Fn::Sub": "${User}:hunter2"})
	maskLiteralSecrets(got)
	if want := template("***", "***"); !jsonvalue.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
