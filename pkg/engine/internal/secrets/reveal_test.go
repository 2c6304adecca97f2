package secrets

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload/uploadtest"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

func TestASecretThatCannotBeFoundByItsTextRedactsEverything(t *testing.T) {
	inVault := secret.Handle("0123456789abcdef0123456789abcdef", 0)
	before, err := format.Marshal(&state.Resource{
		PhysicalID: "a", ResourceType: "AWS::SNS::Topic", Properties: object{},
		Attributes: object{"Echoed": "is ***", "Plain": "p"}, ObservedProperties: object{"Seen": []any{"***"}, "Unseen": "u"},
	})
	if err != nil {
		t.Fatal(err)
	}
	in := runstore.OperationInput{
		Properties: object{"Long": inVault, "Short": inVault, "Kept": "***", "Null": nil, "Other": "o"}, Before: runlog.EntryOf(string(before)),
		Secrets: &runstore.OperationSecrets{Masked: map[string]string{"Long": "d", "Short": "d", "Kept": "d", "Null": "d"}},
	}
	clear := object{"Long": "marker-sealed", "Short": "abc", "Kept": "***", "Null": nil, "Other": "o"}
	hide := func() []string { return slices.Sorted(maps.Keys(echoes(in, clear))) }
	if d := cmp.Diff([]string{"Echoed", "Kept", "Seen", "Short"}, hide()); d != "" {
		t.Errorf("hidden (-want +got):\n%s", d)
	}
	in.Before = runlog.Entry{}
	if d := cmp.Diff([]string{"Kept", "Short"}, hide()); d != "" {
		t.Errorf("hidden of a new resource (-want +got):\n%s", d)
	}
	in.Before = runlog.EntryOf(`"no record"`)
	if d := cmp.Diff([]string{"Kept", "Short"}, hide()); d != "" {
		t.Errorf("hidden beside a damaged record (-want +got):\n%s", d)
	}
	in.Before, in.Secrets = runlog.EntryOf(string(before)), nil
	if len(hide()) != 0 {
		t.Errorf("hidden without secrets: %v", hide())
	}
}

func TestAVaultReferenceIsResolvedOrRefused(t *testing.T) {
	objects := &memory.Objects{}
	v := &secret.Vault{Objects: objects, Sealer: &secret.KeyFile{Path: filepath.Join(t.TempDir(), "keys")}}
	entryID, err := v.Put(t.Context(), "root", sealed{Leaves: []any{"one", "two"}})
	if err != nil {
		t.Fatal(err)
	}
	open := func(v *secret.Vault, n int) (map[string]any, error) {
		o := opener{vault: v, root: "root", contents: map[string]sealed{}}
		return o.object(t.Context(), object{"A": []any{secret.Handle(entryID, n)}, "B": "b"})
	}
	for n, want := range []string{"one", "two"} {
		got, err := open(v, n)
		if d := cmp.Diff(object{"A": []any{want}, "B": "b"}, got); d != "" || err != nil {
			t.Errorf("leaf %d, %v (-want +got):\n%s", n, err, d)
		}
	}
	if _, err := open(v, 2); !errors.Is(err, secret.ErrNotInVault) {
		t.Errorf("a leaf that there is not: %v", err)
	}
	if _, err := open(nil, 0); err == nil {
		t.Error("a vault reference is resolved without a vault")
	}
	v.Objects = &memory.Objects{}
	if _, err := open(v, 0); !errors.Is(err, secret.ErrNotInVault) {
		t.Errorf("from an empty vault: %v", err)
	}
	o := opener{contents: map[string]sealed{"b": {Leaves: []any{"3"}}, "a": {Leaves: []any{"1", "2"}}}}
	if d := cmp.Diff([]any{"1", "2", "3"}, o.values()); d != "" {
		t.Errorf("all that was opened (-want +got):\n%s", d)
	}
	if got, err := o.parameters(t.Context(), ""); got != nil || err != nil {
		t.Errorf("the values of no parameters: %v, %v", got, err)
	}
	if _, err := o.parameters(t.Context(), entryID); err == nil {
		t.Error("parameters are read without a vault")
	}
}

// MapObjects is as much of an object store as a vault needs.
func TestWhyAReferenceCannotBeResolvedDecidesWhetherItIsRetried(t *testing.T) {
	for cause, want := range map[error]provider.Kind{
		secret.ErrUnavailable: provider.KindUnavailable, secret.ErrDenied: provider.KindAccessDenied, secret.ErrNotFound: provider.KindInvalid, secret.ErrNotInVault: provider.KindInvalid,
		uploadtest.Status(500): provider.KindUnavailable, uploadtest.Status(400): provider.KindInvalid,
	} {
		if got := Unresolvable(fmt.Errorf("the secret db: %w", cause)); got.Kind != want || got.Code != codeDynamicReference {
			t.Errorf("%v: got %+v, want a dynamic reference error of kind %v", cause, got, want)
		}
	}
}

func TestAResponseWithoutAttributesIsNotSealed(t *testing.T) {
	objects := &memory.Objects{}
	e := Vault{Vault: &secret.Vault{Objects: objects, Sealer: &secret.KeyFile{Path: filepath.Join(t.TempDir(), "keys")}}}
	entryID, digests, err := e.ConcealAttributes(t.Context(), runstore.OperationInput{}, &provider.Progress{Done: true, NoEcho: true})
	if entryID != "" || len(digests) != 0 || err != nil || len(objects.Bodies("")) != 0 {
		t.Errorf("got the entry %q, the digests %v and the error %v, want nothing to be stored", entryID, digests, err)
	}
	p := provider.Progress{Attributes: object{"A": "a"}, Observed: object{"B": "b"}}
	if entryID, digests, err = (Vault{}).ConcealAttributes(t.Context(), runstore.OperationInput{}, &p); entryID != "" || len(digests) != 1 || err != nil || p.Attributes["A"] != "***" || p.Observed != nil {
		t.Errorf("without a vault: %q, %v, %v, %+v", entryID, digests, err, p)
	}
}
