package secret

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/kms/types"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/race"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// fakeKMS keeps data keys in memory instead of encrypting them. Like KMS, it refuses to decrypt with a different encryption context.
type fakeKMS struct {
	mu   sync.Mutex
	keys map[string]fakeKey
}

type fakeKey struct {
	plain   []byte
	context string
}

func (f *fakeKMS) GenerateDataKey(_ context.Context, in *kms.GenerateDataKeyInput, _ ...func(*kms.Options)) (*kms.GenerateDataKeyOutput, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	plain := make([]byte, 32)
	wrapped := make([]byte, 64)
	_, _ = rand.Read(plain)
	_, _ = rand.Read(wrapped)
	if f.keys == nil {
		f.keys = map[string]fakeKey{}
	}
	f.keys[string(wrapped)] = fakeKey{plain, in.EncryptionContext[contextName]}
	return &kms.GenerateDataKeyOutput{Plaintext: plain, CiphertextBlob: wrapped}, nil
}

func (f *fakeKMS) Decrypt(_ context.Context, in *kms.DecryptInput, _ ...func(*kms.Options)) (*kms.DecryptOutput, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	key, ok := f.keys[string(in.CiphertextBlob)]
	if !ok || key.context != in.EncryptionContext[contextName] {
		return nil, &types.InvalidCiphertextException{}
	}
	return &kms.DecryptOutput{Plaintext: key.plain}, nil
}

// sealers returns a constructor for each Sealer implementation. All instances from one constructor use the same keys.
func sealers(t *testing.T) map[string]func() Sealer {
	path := filepath.Join(t.TempDir(), "vault.key")
	client := &fakeKMS{}
	store := &memory.Objects{}
	shared := &parameters{}
	return map[string]func() Sealer{
		"key file": func() Sealer { return &KeyFile{Path: path} },
		"KMS":      func() Sealer { return &KMS{Client: client, KeyID: "alias/slipway", Objects: store} },
		"SSM":      func() Sealer { return &SSMKeys{Client: shared} },
	}
}

func TestSealersOpenWhatTheyHaveSealedAndNothingElse(t *testing.T) {
	ctx := context.Background()
	for name, open := range sealers(t) {
		var digests [16]string
		if err := errors.Join(race.All(len(digests), func(i int) (err error) {
			digests[i], err = open().Digest(ctx, "c", []byte("v"))
			return err
		})...); err != nil || slices.ContainsFunc(digests[:], func(d string) bool { return d != digests[0] }) {
			t.Errorf("%s: of several that are the first not all use one key: %v, %v", name, digests, err)
		}
		one, other := open(), open()
		plain := []byte("the secret itself")
		sealed, err := one.Seal(ctx, plain, "here")
		if err != nil {
			t.Fatalf("%s: got %v, want no error", name, err)
		}
		again, _ := one.Seal(ctx, plain, "here")
		if bytes.Contains(sealed, plain) || bytes.Equal(sealed, again) {
			t.Errorf("%s: sealed twice it is the same, or readable", name)
		}
		if got, err := other.Open(ctx, sealed, "here"); err != nil || !bytes.Equal(got, plain) {
			t.Errorf("%s: got %q %v; want %q", name, got, err, plain)
		}
		if _, err := other.Open(ctx, sealed, "there"); !errors.Is(err, ErrSealed) {
			t.Errorf("%s: in another context: %v", name, err)
		}
		for i := range sealed {
			changed := bytes.Clone(sealed)
			changed[i] ^= 1
			if _, err := other.Open(ctx, changed, "here"); !errors.Is(err, ErrSealed) {
				t.Fatalf("%s: with byte %d changed: %v", name, i, err)
			}
		}
		for n := range sealed {
			if _, err := other.Open(ctx, sealed[:n], "here"); !errors.Is(err, ErrSealed) {
				t.Fatalf("%s: cut to %d bytes: %v", name, n, err)
			}
		}
		a, err := one.Digest(ctx, "c", []byte("v"))
		if err != nil {
			t.Fatalf("%s: got %v, want no error", name, err)
		}
		if b, _ := other.Digest(ctx, "c", []byte("v")); a != b || len(a) != 64 {
			t.Errorf("%s: digests %s and %s of one value", name, a, b)
		}
		for _, c := range [][2]string{{"c", "w"}, {"d", "v"}, {"cv", ""}, {"", "cv"}} {
			if b, _ := other.Digest(ctx, c[0], []byte(c[1])); a == b {
				t.Errorf("%s: %q has the digest of another value", name, c)
			}
		}
	}
}

func TestOnlyTheOwnerCanReadTheKeyFile(t *testing.T) {
	ctx := context.Background()
	path := filepath.Join(t.TempDir(), "vault.key")
	if err := errors.Join(race.All(16, func(int) error {
		_, err := (&KeyFile{Path: path}).Digest(ctx, "c", []byte("v"))
		return err
	})...); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("got %v %v; want mode 0600", info.Mode(), err)
	}
	if entries, _ := os.ReadDir(filepath.Dir(path)); len(entries) != 1 {
		t.Errorf("%d files are left", len(entries))
	}
	if err := os.Chmod(path, 0o640); err != nil {
		t.Fatal(err)
	}
	if _, err := (&KeyFile{Path: path}).Seal(ctx, nil, ""); err == nil || !strings.Contains(err.Error(), "may be read by others") {
		t.Errorf("with mode 0640: %v", err)
	}
	if err := errors.Join(os.Chmod(path, 0o600), os.WriteFile(path, []byte("short"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := (&KeyFile{Path: path}).Seal(ctx, nil, ""); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("a short file: %v", err)
	}
}

func TestAVaultKeepsSecretsOfItsRunAndIsEmptied(t *testing.T) {
	ctx := context.Background()
	for name, open := range sealers(t) {
		store := &memory.Objects{}
		v := &Vault{Objects: store, Sealer: open()}
		entryID, err := v.Put(ctx, "run-1", map[string]any{"a": "marker", "n": json.Number("12345678901234567890")})
		if err != nil {
			t.Fatalf("%s: got %v, want no error", name, err)
		}
		other, err := v.Put(ctx, "run-2", "other")
		if err != nil {
			t.Fatalf("%s: got %v, want no error", name, err)
		}
		var got map[string]any
		if err := v.Get(ctx, "run-1", entryID, &got); err != nil || got["a"] != "marker" || got["n"] != json.Number("12345678901234567890") {
			t.Errorf("%s: got %v %v; want the stored value", name, got, err)
		}
		infos, err := store.List(ctx, "", objectstore.Bounds{})
		if err != nil || len(infos) < 2 {
			t.Fatalf("%s: got %v, %v; want at least 2 objects", name, infos, err)
		}
		for _, info := range infos {
			if object, _ := store.Get(ctx, info.Key); bytes.Contains(object.Body, []byte("marker")) || strings.Contains(info.Key, "marker") {
				t.Errorf("%s: %s can be read", name, info.Key)
			}
		}
		// A vault entry can't be decrypted after it is moved to another run's vault.
		object, err := store.Get(ctx, key("run-1", entryID))
		if err != nil {
			t.Fatalf("%s: got %v, want no error", name, err)
		}
		if _, err := store.Put(ctx, key("run-2", entryID), object.Body, objectstore.Condition{}); err != nil {
			t.Fatalf("%s: got %v, want no error", name, err)
		}
		if err := v.Get(ctx, "run-2", entryID, &got); !errors.Is(err, ErrSealed) {
			t.Errorf("%s: moved: %v", name, err)
		}
		var number int
		if err := v.Get(ctx, "run-2", other, &number); err == nil || strings.Contains(err.Error(), "other") {
			t.Errorf("%s: decoded into something else: %v", name, err)
		}
		for range 2 {
			if err := v.Purge(ctx, "run-1"); err != nil {
				t.Fatalf("%s: got %v, want no error", name, err)
			}
		}
		if err := v.Get(ctx, "run-1", entryID, &got); !errors.Is(err, ErrNotInVault) {
			t.Errorf("%s: emptied: %v", name, err)
		}
		var text string
		if err := v.Get(ctx, "run-2", other, &text); err != nil || text != "other" {
			t.Errorf("%s: the other run's: %q %v", name, text, err)
		}
	}
}

// conflictsOnce is a store whose first Put writes nothing and returns a conflict error. A store that writes in the background can do this:
// it returns the error of an earlier write from a later call.
type conflictsOnce struct {
	objectstore.Store
	done bool
}

func (s *conflictsOnce) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	if !s.done {
		s.done = true
		return "", objectstore.ErrPrecondition
	}
	return s.Store.Put(ctx, key, body, cond)
}

func TestAValueIsStoredAfterTheConflictOfAnotherWrite(t *testing.T) {
	for _, open := range sealers(t) {
		v := &Vault{Objects: &conflictsOnce{Store: &memory.Objects{}}, Sealer: open()}
		entryID, err := v.Put(t.Context(), "run", "value")
		var got string
		if err == nil {
			err = v.Get(t.Context(), "run", entryID, &got)
		}
		if got != "value" || err != nil {
			t.Errorf("the vault has %q, %v", got, err)
		}
	}
}
