package admission

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// errPacked means that the digest of an image is known only after its tar file has been unpacked. Only the publisher has room for that.
var errPacked = errors.New("the image is in a tar file")

// sourceDigests finds the digests of the sources in a request's upload (see assettrust.Entry). It reads indexes and manifests, but no
// content. The content is checked against them when it is published. It is safe for concurrent use.
type sourceDigests struct {
	admitter *Desk
	req      request.Request

	mu sync.Mutex
	// main is the archive of the assembly, once it has been opened.
	main *archive
}

// of returns the digest of an asset's source. The error is image.ErrNoSource if the caller has not sent it.
func (s *sourceDigests) of(ctx context.Context, a request.Asset) (string, error) {
	if a.Omitted || s.req.Upload == nil {
		return "", image.ErrNoSource
	}
	if a.Source != nil {
		return s.ofSeparate(ctx, a.Asset, *a.Source)
	}
	if digest := s.req.Images[a.Asset.ID]; digest != "" && a.Asset.Kind == assembly.AssetImage {
		return digest, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.main == nil {
		opened, err := s.admitter.source(s.req).open(ctx)
		if err != nil {
			return "", err
		}
		s.main = opened
	}
	switch {
	case a.Asset.Kind == assembly.AssetImage:
		return s.main.imageDigest(a.Asset)
	case len(s.main.reader.Files(a.Asset.Path)) > 0:
		return s.main.filesDigest(a.Asset), nil
	case s.req.Command == runlog.CommandPlan:
		return s.ofUnlocated(ctx, a.Asset)
	}
	return "", image.ErrNoSource
}

// ofUnlocated is for the plan of a rollout, whose admission has not looked for the archives of its assets.
func (s *sourceDigests) ofUnlocated(ctx context.Context, a assembly.Asset) (string, error) {
	separate, err := s.main.reader.Separate()
	if err != nil {
		return "", s.main.rootCause(err)
	}
	owner, _ := parseUploadKey(s.req.Upload.Key)
	if separate[a.Path] == "" || owner.who.Inbox != "" {
		return "", image.ErrNoSource
	}
	from, err := s.admitter.currentVersion(ctx, owner.who.Principal, separate[a.Path])
	if err != nil {
		return "", err
	}
	if from == nil {
		return "", image.ErrNoSource
	}
	return s.ofSeparate(ctx, a, *from)
}

func (s *sourceDigests) ofSeparate(ctx context.Context, a assembly.Asset, from request.Upload) (string, error) {
	own := s.admitter.source(s.req)
	own.from = from
	opened, err := own.open(ctx)
	if err != nil {
		return "", err
	}
	return opened.filesDigest(a), nil
}

// filesDigest covers all that the published object depends on: the content of a file, or the names, modes and contents of an archive's files.
func (a *archive) filesDigest(of assembly.Asset) string {
	files := a.reader.Files(of.Path)
	if of.Packaging != "zip" && len(files) == 1 {
		return "sha256:" + files[0].SHA256
	}
	slices.SortFunc(files, func(a, b upload.Entry) int { return strings.Compare(a.Path, b.Path) }) // other tools zip them in any order
	sum := sha256.New()
	for _, f := range files {
		fmt.Fprintf(sum, "%q %o %s\n", strings.TrimPrefix(f.Path, of.Path+"/"), asset.PortableMode(f.Mode), f.SHA256)
	}
	return fmt.Sprintf("files:%x", sum.Sum(nil))
}

func (a *archive) imageDigest(of assembly.Asset) (string, error) {
	i, err := image.FromLayout(a.reader.FS(), of.ID, nil)
	if err == nil {
		defer i.Close()
	}
	err = a.rootCause(err)
	switch {
	case err == nil:
		return image.Digest(i.Manifest), nil
	case !errors.Is(err, fs.ErrNotExist):
		return "", err
	case len(of.Executable) > 0 && len(a.reader.Files(of.Path)) == 1:
		return "", errPacked
	}
	return "", image.ErrNoSource
}
