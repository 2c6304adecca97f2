package resourcetype

import (
	"encoding/json"
	"testing"
)

func TestUnprotectedTurnsOffOnlyDeletionProtection(t *testing.T) {
	for given, want := range map[string]string{
		`true`: `false`, `"true"`: `false`, `false`: `false`, `null`: `null`, `"ACTIVE"`: `"INACTIVE"`, `"prevent-all-deletion"`: `"none"`,
		`[{"DeletionProtectionEnabled":true,"Region":"eu-west-1"}]`: `[{"DeletionProtectionEnabled":false,"Region":"eu-west-1"}]`,
		`[{"Key":"deletion_protection.enabled","Value":"true"}]`:    `[{"Key":"deletion_protection.enabled","Value":"false"}]`,
		`[{"Key":"routing.http2.enabled","Value":"true"}]`:          `[{"Key":"routing.http2.enabled","Value":"true"}]`,
	} {
		var value any
		if err := json.Unmarshal([]byte(given), &value); err != nil {
			t.Fatal(err)
		}
		off, wasOn := Unprotected(value)
		got, _ := json.Marshal(off)
		original, _ := json.Marshal(value)
		if string(got) != want || wasOn != (given != want) || string(original) != given {
			t.Errorf("Unprotected(%s) = %s, %t and leaves %s, want %s and an unchanged argument", given, got, wasOn, original, want)
		}
	}
}

func TestWhichProtectionBlocksADelete(t *testing.T) {
	for value, want := range map[any]bool{true: true, "ACTIVE": true, "prevent-all-deletion": true, "prevent-force-deletion": false, false: false, nil: false} {
		if got := BlocksDelete(value); got != want {
			t.Errorf("BlocksDelete(%v) = %t, want %t", value, got, want)
		}
	}
}
