package secret

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/kms/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// KMS is a Sealer that uses envelope encryption. Each value has its own data key. The data key is encrypted by KMS and prepended to the
// ciphertext (https://docs.aws.amazon.com/kms/latest/developerguide/data-keys.html). The context string of Seal is also used as the KMS
// encryption context, so CloudTrail shows which value was decrypted. All digests use one random key, which is stored in encrypted form
// next to the stacks' state.
type KMS struct {
	Client KMSAPI
	// KeyID identifies the KMS key.
	KeyID string
	// Objects is the store that holds the encrypted HMAC key for digests.
	Objects objectstore.Store

	// digesting has a token while a caller uses or loads digestKey. It is not a mutex, because virtual time can't advance while a goroutine
	// waits for one.
	digesting chan struct{}
	setup     sync.Once
	digestKey []byte
}

// KMSAPI is the part of the KMS client that is used.
type KMSAPI interface {
	GenerateDataKey(context.Context, *kms.GenerateDataKeyInput, ...func(*kms.Options)) (*kms.GenerateDataKeyOutput, error)
	Decrypt(context.Context, *kms.DecryptInput, ...func(*kms.Options)) (*kms.DecryptOutput, error)
}

var _ KMSAPI = (*kms.Client)(nil)

var _ Sealer = (*KMS)(nil)

// digestKeyObject is the name of the stored object that holds the encrypted HMAC key for digests. The name also serves as the KMS
// encryption context, even for an HMAC key that is stored under another name.
var digestKeyObject = layout.DigestKey.Key("")

const contextName = "slipway:context"

// Seal implements Sealer.
func (k *KMS) Seal(ctx context.Context, plain []byte, context string) ([]byte, error) {
	key, wrapped, err := k.dataKey(ctx, context)
	if err != nil {
		return nil, err
	}
	sealed, err := seal(key, plain, context)
	if err != nil {
		return nil, err
	}
	out := binary.BigEndian.AppendUint16(nil, uint16(len(wrapped)))
	return append(append(out, wrapped...), sealed...), nil
}

// Open implements Sealer.
func (k *KMS) Open(ctx context.Context, sealed []byte, context string) ([]byte, error) {
	if len(sealed) < 2 {
		return nil, ErrSealed
	}
	length := int(binary.BigEndian.Uint16(sealed))
	if len(sealed) < 2+length {
		return nil, ErrSealed
	}
	key, err := k.unwrap(ctx, sealed[2:2+length], context)
	if err != nil {
		return nil, err
	}
	return open(key, sealed[2+length:], context)
}

// Digest implements Sealer.
func (k *KMS) Digest(ctx context.Context, context string, value []byte) (string, error) {
	k.setup.Do(func() { k.digesting = make(chan struct{}, 1) })
	k.digesting <- struct{}{}
	defer func() { <-k.digesting }()
	if k.digestKey == nil {
		key, err := k.loadDigestKey(ctx)
		if err != nil {
			return "", err
		}
		k.digestKey = key
	}
	return digest(k.digestKey, context, value), nil
}

// loadDigestKey returns the HMAC key for digests. Several control planes (installations of Slipway's deploy service) may share a state
// bucket. The first of them stores the HMAC key, encrypted with its own KMS key. A control plane with a different KMS key can't decrypt
// that object, so it stores a separate HMAC key.
func (k *KMS) loadDigestKey(ctx context.Context) ([]byte, error) {
	key, err := k.digestKeyAt(ctx, digestKeyObject)
	if !foreignKey(err) {
		return key, err
	}
	// KMS would not decrypt the stored HMAC key. Either a different KMS key encrypted it, or this role is so new that KMS still denies it
	// access. To rule out the second cause, encrypt and decrypt a data key with k.KeyID, and then try the stored HMAC key again.
	_, wrapped, err := k.dataKey(ctx, digestKeyObject)
	if err == nil {
		_, err = k.unwrap(ctx, wrapped, digestKeyObject)
	}
	if err != nil {
		return nil, err
	}
	if key, err = k.digestKeyAt(ctx, digestKeyObject); !foreignKey(err) {
		return key, err
	}
	sum := sha256.Sum256([]byte(k.KeyID))
	return k.digestKeyAt(ctx, layout.DigestKey.Key("-"+hex.EncodeToString(sum[:8])))
}

// foreignKey reports whether err is an error that KMS returns when a ciphertext was encrypted with a different key.
func foreignKey(err error) bool {
	return errors.Is(err, ErrSealed) || slices.Contains([]string{"IncorrectKeyException", "AccessDeniedException"}, awscall.Code(err))
}

// digestKeyAt reads and decrypts the HMAC key that is stored in the named S3 object. If the object is missing, it creates a new HMAC key.
// If two processes do so at once, both use the one that was written first.
func (k *KMS) digestKeyAt(ctx context.Context, object string) ([]byte, error) {
	obj, err := k.Objects.Get(ctx, object)
	if errors.Is(err, objectstore.ErrNotFound) {
		_, wrapped, keyErr := k.dataKey(ctx, digestKeyObject)
		if keyErr != nil {
			return nil, keyErr
		}
		if _, err = k.Objects.Put(ctx, object, wrapped, objectstore.Condition{IfNoneMatch: true}); err != nil && !errors.Is(err, objectstore.ErrPrecondition) {
			return nil, fmt.Errorf("storing the digest key: %w", err)
		}
		obj, err = k.Objects.Get(ctx, object)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the digest key: %w", err)
	}
	return k.unwrap(ctx, obj.Body, digestKeyObject)
}

func (k *KMS) dataKey(ctx context.Context, context string) (key, wrapped []byte, err error) {
	out, err := k.Client.GenerateDataKey(ctx, &kms.GenerateDataKeyInput{
		KeyId: aws.String(k.KeyID), KeySpec: types.DataKeySpecAes256,
		EncryptionContext: map[string]string{contextName: context},
	})
	if err != nil {
		return nil, nil, fmt.Errorf("asking KMS for a data key: %w", markUnavailable(err))
	}
	return out.Plaintext, out.CiphertextBlob, nil
}

func (k *KMS) unwrap(ctx context.Context, wrapped []byte, context string) ([]byte, error) {
	out, err := k.Client.Decrypt(ctx, &kms.DecryptInput{
		KeyId: aws.String(k.KeyID), CiphertextBlob: wrapped, EncryptionContext: map[string]string{contextName: context},
	})
	if _, ok := errors.AsType[*types.InvalidCiphertextException](err); ok {
		return nil, ErrSealed
	}
	if err != nil {
		return nil, fmt.Errorf("decrypting a data key with KMS: %w", markUnavailable(err))
	}
	return out.Plaintext, nil
}

// markUnavailable adds ErrUnavailable to a network error or a server error.
func markUnavailable(err error) error {
	if awscall.Code(err) == "" || awscall.Status(err) >= http.StatusInternalServerError {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return err
}
