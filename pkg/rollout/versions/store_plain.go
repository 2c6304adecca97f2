package versions

import (
	"bytes"
	"context"
	"io/fs"
	"path"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// mayStorePlain reports whether a cloud assembly may be stored unencrypted after encrypting it has failed with err. That is allowed if
// access to the encryption key was denied and no template mentions NoEcho. Users of --direct therefore need access to the key only if they
// have NoEcho parameters.
//
// The argument whole holds all files of the assembly. If it is nil, the result is false. A control plane passes nil, because it stores no
// asset sources. It always has an encryption key, so it never needs to store an assembly unencrypted.
func mayStorePlain(err error, asm *assembly.Assembly, whole fs.FS) bool {
	hasSecret := func(body []byte) bool { return bytes.Contains(body, []byte("NoEcho")) }
	if whole == nil || awscall.Code(err) != "AccessDeniedException" ||
		slices.ContainsFunc(asm.Stacks, func(s *assembly.Stack) bool { return hasSecret(s.Template) }) {
		return false
	}
	// Search the other files for NoEcho too. The archive also includes nested templates, and templates left over from an earlier synthesis.
	found := false
	err = fs.WalkDir(whole, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || path.Ext(name) != ".json" {
			return err
		}
		body, err := fs.ReadFile(whole, name)
		found = found || hasSecret(body)
		return err
	})
	return err == nil && !found
}

// unencrypted is a Sealer that returns its input unchanged. It is used for an assembly that is stored in plain text. It computes no
// digests.
type unencrypted struct{ secret.Sealer }

func (unencrypted) Seal(_ context.Context, plain []byte, _ string) ([]byte, error) { return plain, nil }
func (unencrypted) Open(_ context.Context, plain []byte, _ string) ([]byte, error) { return plain, nil }
