package secret

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"sync"
)

// KeyFile is the Sealer for --local. It keeps its keys in a file that only the owner can read. The file is created on first use.
type KeyFile struct {
	Path string

	once sync.Once
	keys []byte
	err  error
}

var _ Sealer = (*KeyFile)(nil)

// Seal implements Sealer.
func (k *KeyFile) Seal(_ context.Context, plain []byte, context string) ([]byte, error) {
	keys, err := k.load()
	if err != nil {
		return nil, err
	}
	return seal(keys[:keySize], plain, context)
}

// Open implements Sealer.
func (k *KeyFile) Open(_ context.Context, sealed []byte, context string) ([]byte, error) {
	keys, err := k.load()
	if err != nil {
		return nil, err
	}
	return open(keys[:keySize], sealed, context)
}

// Digest implements Sealer.
func (k *KeyFile) Digest(_ context.Context, context string, value []byte) (string, error) {
	keys, err := k.load()
	if err != nil {
		return "", err
	}
	return digest(keys[keySize:], context, value), nil
}

// load reads the keys, or creates them. If several processes create the file at once, one wins and all use its keys. The finished file is
// published with a hard link, which fails if the file already exists.
func (k *KeyFile) load() ([]byte, error) {
	k.once.Do(func() { k.keys, k.err = k.read() })
	return k.keys, k.err
}

func (k *KeyFile) read() ([]byte, error) {
	keys, err := readKeys(k.Path)
	if !errors.Is(err, fs.ErrNotExist) {
		return keys, err
	}
	fresh := make([]byte, 2*keySize)
	if _, err := rand.Read(fresh); err != nil {
		return nil, fmt.Errorf("creating the key file: %w", err)
	}
	// CreateTemp creates the file with mode 0600.
	file, err := os.CreateTemp(filepath.Dir(k.Path), filepath.Base(k.Path)+".*")
	if err != nil {
		return nil, fmt.Errorf("creating the key file: %w", err)
	}
	defer os.Remove(file.Name())
	_, err = file.Write(fresh)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return nil, fmt.Errorf("writing the key file: %w", err)
	}
	if err := os.Link(file.Name(), k.Path); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("creating the key file: %w", err)
	}
	return readKeys(k.Path)
}

func readKeys(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("reading the key file: %w", err)
	}
	// Windows has no such modes, and Go reports 0666 for every writable file. The file inherits the access list of its directory there.
	if runtime.GOOS != "windows" && info.Mode().Perm()&0o077 != 0 {
		return nil, fmt.Errorf("the key file %s may be read by others: its mode is %v, not 0600", path, info.Mode().Perm())
	}
	keys, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("reading the key file: %w", err)
	}
	if len(keys) != 2*keySize {
		return nil, fmt.Errorf("the key file %s is damaged: it has %d bytes, not %d", path, len(keys), 2*keySize)
	}
	return keys, nil
}
