package secrets

import (
	"errors"
	"fmt"
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

func TestTheResponseOfAProviderIsRedactedByPosition(t *testing.T) {
	inVault := secret.Handle("0123456789abcdef0123456789abcdef", 0)
	named := map[string]string{"marker-value": reference}
	m := redactingProvider{
		redactor: secret.NewRedactor([]any{"marker-sealed"}, named), named: named, hide: map[string]bool{"Whole": true, "Absent": true},
		expressions: object{
			"Sealed": inVault, "Kept": secret.Mask, "Referred": "x " + reference, "Plain": "plain",
			"In": []any{object{"Sealed": inVault, "Other": "o"}}, "Shape": object{"Sealed": inVault}, "List": []any{inVault},
		},
	}
	in := object{
		"Sealed": "ab", "Kept": "cd", "Referred": "x y", "Plain": "has marker-sealed and marker-value",
		"In": []any{object{"Sealed": 1, "Other": "o"}}, "Shape": "s", "List": []any{"ab", "cd"}, "Whole": []any{"w"}, "More": "m",
	}
	want := object{
		"Sealed": "***", "Kept": "***", "Referred": "x " + reference, "Plain": "has *** and " + reference,
		"In": []any{object{"Sealed": "***", "Other": "o"}}, "Shape": "s", "List": []any{"ab", "cd"}, "Whole": []any{"***"}, "More": "m",
	}
	if d := cmp.Diff(want, m.read(in)); d != "" {
		t.Errorf("what is read back (-want +got):\n%s", d)
	}
	if m.read(nil) != nil || m.object(nil) != nil {
		t.Error("nothing becomes something")
	}
	if d := cmp.Diff(object{"In": "text"}, m.object(object{"In": "text"})); d != "" {
		t.Errorf("no list where one was sent (-want +got):\n%s", d)
	}
}

func TestAFailureIsMaskedAndWrapsNothing(t *testing.T) {
	m := redactingProvider{redactor: secret.NewRedactor([]any{"marker-sealed"}, nil)}
	cause := errors.New("marker-sealed is bad")
	for _, c := range []struct {
		err  error
		want provider.Error
	}{
		{cause, provider.Error{Kind: provider.KindFailed, Message: "*** is bad"}},
		{&provider.Error{Kind: provider.KindInvalid, Err: cause}, provider.Error{Kind: provider.KindInvalid, Message: "*** is bad"}},
		{&provider.Error{Kind: provider.KindInvalid, Message: "no marker-sealed", Err: cause}, provider.Error{Kind: provider.KindInvalid, Message: "no ***"}},
		{&provider.Error{Kind: provider.KindInvalid}, provider.Error{Kind: provider.KindInvalid}},
	} {
		var got *provider.Error
		if !errors.As(m.failure(c.err), &got) || !reflect.DeepEqual(*got, c.want) {
			t.Errorf("%v becomes %+v, want %+v", c.err, got, c.want)
		}
	}
	if m.failure(nil) != nil {
		t.Error("success becomes a failure")
	}
}

func TestAFailureKeepsOnlyTheCommandsWithoutSecrets(t *testing.T) {
	m := redactingProvider{redactor: secret.NewRedactor([]any{"marker-sealed"}, nil)}
	message := diag.Say("run ", diag.Slipway("state rm", "Shop", "marker-sealed"), " or ", diag.Slipway("doctor"))

	for name, cause := range map[string]error{
		"a provider's error": &provider.Error{Message: message.Plain, Advised: message.Advised},
		"another error":      fmt.Errorf("deleting: %w", message.Err()),
	} {
		got, _ := errors.AsType[*provider.Error](m.failure(cause))
		if want := diag.Say(diag.Slipway("doctor")).Advised; !reflect.DeepEqual(got.Advised, want) {
			t.Errorf("%s advises %v, want %v", name, got.Advised, want)
		}
	}
}
