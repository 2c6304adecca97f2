package secret_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// keys is a fake KMS that prefixes each ciphertext with the key ID. It denies decryption as long as its denials counter is above 0.
type keys struct{ denials int }

func (*keys) GenerateDataKey(_ context.Context, in *kms.GenerateDataKeyInput, _ ...func(*kms.Options)) (*kms.GenerateDataKeyOutput, error) {
	plain := make([]byte, 32)
	_, _ = rand.Read(plain) // never fails
	return &kms.GenerateDataKeyOutput{Plaintext: plain, CiphertextBlob: append([]byte(*in.KeyId), plain...)}, nil
}

func (k *keys) Decrypt(_ context.Context, in *kms.DecryptInput, _ ...func(*kms.Options)) (*kms.DecryptOutput, error) {
	if k.denials--; k.denials >= 0 {
		return nil, &smithy.GenericAPIError{Code: "AccessDeniedException"}
	}
	plain, own := bytes.CutPrefix(in.CiphertextBlob, []byte(*in.KeyId))
	if !own {
		return nil, &smithy.GenericAPIError{Code: "IncorrectKeyException"}
	}
	return &kms.DecryptOutput{Plaintext: plain}, nil
}

func TestControlPlanesThatShareAStateBucketEachKeepOneDigestKey(t *testing.T) {
	objects := &memory.Objects{}
	digest := func(key string, denials int) string {
		got, _ := (&secret.KMS{Client: &keys{denials}, KeyID: key, Objects: objects}).Digest(t.Context(), "test", []byte("value"))
		return got
	}
	first, second := digest("first", 0), digest("second", 0)
	if first == "" || second == "" || first == second || digest("second", 0) != second {
		t.Errorf("the digests are %q and %q", first, second)
	}
	if once, twice := digest("first", 1), digest("first", 2); once != first || twice != "" {
		t.Errorf("a role that is denied at first gets the digests %q and %q, want %q and an error", once, twice, first)
	}
}
