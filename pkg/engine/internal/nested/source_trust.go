package nested

import (
	"bytes"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/s3url"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// checkPublishers refuses a template that a caller has published as an asset, unless the outermost stack accepts that caller's assets.
// body is what has been read from the URL.
func (f Fetcher) checkPublishers(ctx context.Context, req request.Request, stack, url string, body []byte) error {
	outermost := acting.Of(ctx).Stack
	outermost.Name = state.OutermostStack(stack)
	i := slices.IndexFunc(req.Stacks, func(s request.Stack) bool {
		return s.Account == outermost.Account && s.Region == outermost.Region && state.OutermostStack(s.Name) == outermost.Name
	})
	object, inS3 := s3url.Parse(url)
	if f.Publishers == nil || i < 0 || !inS3 {
		return nil
	}
	digest, err := assettrust.DigestOf(bytes.NewReader(body))
	if err != nil {
		return err
	}
	use := request.AssetUse{At: asset.Location{Bucket: object.Bucket, Key: object.Key}}
	for _, own := range req.Stacks[i].AssetUses {
		if own.At.Bucket == use.At.Bucket && own.At.Key == use.At.Key {
			return nil // The planner judges it with the stack's other assets, and can compare it with its source.
		}
	}
	// No sidecar lists such a template, so the stack keeps any content that it has accepted before.
	c := assettrust.Case{Stack: req.Stacks[i], Digest: digest, InUse: func(string) (bool, error) { return true, nil }}
	c.Stack.StackRef = outermost
	c.Stack.AssetUses = []request.AssetUse{use}
	when := assettrust.BeforeUse
	if req.Command == runlog.CommandPlan {
		when = assettrust.BeforePublishing
	}
	verdicts, err := f.Publishers.JudgeAssets(ctx, req, when, []assettrust.Case{c})
	if err != nil || !verdicts[0].Diagnostics.HasErrors() {
		return err
	}
	return verdicts[0].Diagnostics
}
