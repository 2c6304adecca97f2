package sandbox

import (
	"errors"
	"testing"
)

var here = Caller{Account: DefaultAccount, Region: DefaultRegion}

func TestAParameterHasTheVersionsThatItsUpdatesMake(t *testing.T) {
	b := openHarness(t, t.TempDir(), Options{})
	b.mustCreate("AWS::SSM::Parameter", `{"Name":"/p","Type":"String","Value":"one"}`)
	for _, patch := range []string{
		`[{"op":"add","path":"/Value","value":"two"}]`,
		`[{"op":"add","path":"/Tags","value":{"k":"v"}}]`, // a tag change creates no version
		`[{"op":"add","path":"/Description","value":"new"}]`,
	} {
		if _, err := b.update("AWS::SSM::Parameter", "/p", patch); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ name, version, want string }{
		{"/p", "", "two"}, {"/p", "1", "one"}, {"/p", "2", "two"}, {"/p", "3", "two"}, {"/p", "4", ""}, {"/p", "one", ""}, {"/q", "", ""}, {"/q", "1", ""},
	} {
		got, err := b.s.ParameterValue(t.Context(), here, c.name, c.version)
		var refusal *Refusal
		if got != c.want || (c.want == "") != errors.As(err, &refusal) {
			t.Errorf("version %q of %s is %q, %v; want %q", c.version, c.name, got, err, c.want)
		}
	}
	// A recreated parameter starts at the first version again.
	b.delete("AWS::SSM::Parameter", "/p")
	b.mustCreate("AWS::SSM::Parameter", `{"Name":"/p","Type":"String","Value":"three"}`)
	if got, err := b.s.ParameterValue(t.Context(), here, "/p", "1"); err != nil || got != "three" {
		t.Errorf("the first version is %q, %v", got, err)
	}
}

func TestASecretHasItsPreviousValue(t *testing.T) {
	b := openHarness(t, t.TempDir(), Options{})
	arn, _ := b.mustCreate("AWS::SecretsManager::Secret", `{"Name":"s","SecretString":"one"}`)
	if _, err := b.s.SecretVersion(t.Context(), here, "s", stagePrevious, ""); err == nil {
		t.Error("a new secret has a previous value")
	}
	for _, value := range []string{"two", "three"} {
		if _, err := b.update("AWS::SecretsManager::Secret", arn, `[{"op":"add","path":"/SecretString","value":"`+value+`"}]`); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ stage, id, want string }{
		{"", "", "three"}, {stageCurrent, "", "three"}, {stagePrevious, "", "two"}, {"MINE", "", ""},
		{"", secretVersionID(arn, 1), "one"}, {stagePrevious, secretVersionID(arn, 2), "two"}, {stageCurrent, secretVersionID(arn, 2), ""}, {"", "another", ""},
	} {
		if got, err := b.s.SecretVersion(t.Context(), here, "s", c.stage, c.id); got != c.want || (c.want == "") != (err != nil) {
			t.Errorf("stage %q, version %q is %q, %v; want %q", c.stage, c.id, got, err, c.want)
		}
	}
}
