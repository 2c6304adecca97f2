package admission

import (
	"context"
	"fmt"
	"io/fs"
	"net/http"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// lookupsAtOnce limits the concurrent requests for the archives of assets.
const lookupsAtOnce = 32

// locateSources records where the source of each asset of a caller's request is. It is in the assembly's archive, among the uploaded images
// or in an archive of its own, or else the caller has omitted it.
func (d *Desk) locateSources(ctx context.Context, arch *archive, req *request.Request) error {
	separate, err := arch.reader.Separate()
	if err != nil {
		return arch.rootCause(err)
	}
	// The archives of the assets belong to the same caller as that of the assembly, whatever the upload says.
	owner, _ := parseUploadKey(arch.object.Ref.Key)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(lookupsAtOnce)
	for i := range req.Assets {
		a := &req.Assets[i]
		switch digest := separate[a.Asset.Path]; {
		case a.Asset.Kind == assembly.AssetImage:
			a.Omitted = req.Images[a.Asset.ID] == "" && arch.missingImage(a.Asset) != nil
		case digest == "":
			_, err := fs.Stat(arch.reader.FS(), a.Asset.Path)
			a.Omitted = err != nil
		default:
			group.Go(func() (err error) {
				a.Source, err = d.currentVersion(ctx, owner.who.Principal, digest)
				a.Omitted = a.Source == nil
				return err
			})
		}
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return arch.rootCause(nil)
}

// currentVersion returns the version of a caller's archive, or nil if the archive has expired. A run that waits can still read that version
// after the archive has expired or was overwritten.
func (d *Desk) currentVersion(ctx context.Context, who, digest string) (*request.Upload, error) {
	ref := execution.UploadRef{Key: ArchiveKey(who, digest)}
	out, err := d.Bucket.HeadObject(ctx, &sdk.HeadObjectInput{Bucket: &d.Name, Key: &ref.Key, ExpectedBucketOwner: &d.Account})
	if awscall.Status(err) == http.StatusNotFound {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("looking for %q in the uploads: %w", ref.Key, err)
	}
	if version := aws.ToString(out.VersionId); version != "null" {
		ref.Version = version
	}
	return &request.Upload{UploadRef: ref, Digest: digest}, nil
}

// mayFindAssets reports whether a plan may tell its caller which assets are published. An asset's destination can name any object that
// the stack's role can see, so the caller must be allowed the deploy, which would tell the same.
func (a *uploadAdmission) mayFindAssets(req request.Request) bool {
	return req.Command == runlog.CommandPlan && !slices.ContainsFunc(req.Stacks, func(s request.Stack) bool {
		_, no := a.policy.Decide(Ask{
			Who: a.uploadKey.who, Command: runlog.CommandDeploy, Stack: s.StackRef, Options: req.Options, Role: req.RoleAsked, Own: a.admitter.Account,
		})
		return no != nil
	})
}

// presentAssets returns the IDs of the assets whose sources none of a plan's environments needs.
func presentAssets(req request.Request) []string {
	needed := map[string]bool{}
	for _, a := range req.Assets {
		needed[a.Asset.ID] = needed[a.Asset.ID] || !a.Present || a.Disputed
	}
	var ids []string
	for id, isNeeded := range needed {
		if !isNeeded {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}
