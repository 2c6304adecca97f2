package secret

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
)

// Sealer encrypts the contents of a vault. It also computes digests of secrets, which reveal only whether a value has changed.
type Sealer interface {
	// Seal encrypts a value. The context string is used as additional authenticated data, so Open must get the same string.
	Seal(ctx context.Context, plain []byte, context string) ([]byte, error)
	// Open decrypts the result of Seal. It returns ErrSealed if the value was sealed with another key or context, or was modified.
	Open(ctx context.Context, sealed []byte, context string) ([]byte, error)
	// Digest returns a keyed digest (HMAC-SHA-256, in hex) of a value. Equal values have equal digests only with the same context and key.
	Digest(ctx context.Context, context string, value []byte) (string, error)
}

// ErrSealed means that a sealed value can't be decrypted.
var ErrSealed = errors.New("the sealed value can't be opened")

// ErrKeyDenied means that a diff may not use the key, so its secrets can't be compared. An engine that stores its results must never get
// this error from its Sealer.
var ErrKeyDenied = errors.New("the key for secrets may not be used")

// keySize is the size of the AES-256 and of the HMAC key, in bytes.
const keySize = 32

// seal encrypts with AES-256-GCM, and prepends the random 12-byte nonce to the ciphertext.
func seal(key, plain []byte, context string) ([]byte, error) {
	gcm, err := newGCM(key)
	if err != nil {
		return nil, err
	}
	nonce := make([]byte, gcm.NonceSize())
	if _, err := rand.Read(nonce); err != nil {
		return nil, fmt.Errorf("drawing a nonce: %w", err)
	}
	return gcm.Seal(nonce, nonce, plain, []byte(context)), nil
}

func open(key, sealed []byte, context string) ([]byte, error) {
	gcm, err := newGCM(key)
	if err != nil {
		return nil, err
	}
	if len(sealed) < gcm.NonceSize() {
		return nil, ErrSealed
	}
	plain, err := gcm.Open(nil, sealed[:gcm.NonceSize()], sealed[gcm.NonceSize():], []byte(context))
	if err != nil {
		return nil, ErrSealed
	}
	return plain, nil
}

func newGCM(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("creating the cipher: %w", err)
	}
	return cipher.NewGCM(block)
}

// digest returns the HMAC of a context and a value. The context is length-prefixed, so that the input is unambiguous.
func digest(key []byte, context string, value []byte) string {
	h := hmac.New(sha256.New, key)
	fmt.Fprintf(h, "%d:%s", len(context), context)
	h.Write(value)
	return hex.EncodeToString(h.Sum(nil))
}
