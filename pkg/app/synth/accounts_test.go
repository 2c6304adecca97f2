package synth

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func TestAccountsRefusesWhatItDoesNotUnderstand(t *testing.T) {
	for section, want := range map[string]string{
		`{"acounts": {}}`: "acounts",
		`{"accounts": {"111122223333": {"profil": "prod"}}}`:                                                 "profil",
		`{"accounts": {"prod": {"profile": "prod"}}}`:                                                        "12 digits",
		`{"accounts": {"111122223333": {}}}`:                                                                 "needs either",
		`{"accounts": {"111122223333": {"profile": "prod", "roleArn": "arn:aws:iam::111122223333:role/a"}}}`: "needs either",
		`{"accounts": {"111122223333": {"roleArn": "arn:aws:iam::444455556666:role/a"}}}`:                    "not the ARN of a role in account",
		`{"accounts": []}`: "accounts",
	} {
		if _, err := Accounts(map[string]any{"slipway": json.RawMessage(section)}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", section, err, want)
		}
	}
	got, err := Accounts(map[string]any{"slipway": json.RawMessage(`{"stateBucket": "b", "accounts": {"111122223333": {"profile": "prod"}}}`)})
	if err != nil || len(got) != 1 || got["111122223333"].Profile != "prod" {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestAnInvalidSectionListsEveryKey(t *testing.T) {
	next := diag.From(invalidSection(""))[0].Next
	for field := range reflect.TypeFor[section]().Fields() {
		if key, _, _ := strings.Cut(field.Tag.Get("json"), ","); !strings.Contains(next, `"`+key+`"`) {
			t.Errorf("the advice lacks %q: %s", key, next)
		}
	}
}
