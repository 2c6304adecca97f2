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

	got := withoutSecrets(template("hunter2", object{"Fn::Sub": "${User}:hunter2"}))
	if want := template("***", object{"Fn::Sub": "***"}); !jsonvalue.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
