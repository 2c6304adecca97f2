package admission

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxNamedPublishers limits how many publishers a message names.
const maxNamedPublishers = 3

var _ assettrust.Judge = (*Publisher)(nil)

// JudgeAssets decides whether stacks may use what is at the destinations of their assets. A stack accepts a content if one of these is true:
//
//   - No entry of its record matches it. Somebody with access to the storage has published it, or an earlier release.
//   - The caller has published it, or sends the same.
//   - The stack has accepted it before, and still uses it or returns to it.
//   - The policy lets the deploy use the assets of one of its publishers. An approver is told of that.
//
// It reads one record for each destination. It looks at a destination itself only if the record has content that is in doubt.
func (p *Publisher) JudgeAssets(ctx context.Context, req request.Request, when assettrust.Moment, cases []assettrust.Case) ([]assettrust.Verdict, error) {
	verdicts := make([]assettrust.Verdict, len(cases))
	from, uploaded := parseUploadKey(req.From)
	if !uploaded {
		return verdicts, nil
	}
	t := p.newTrial(ctx, req, when, from.who)
	findings := make([][]finding, len(cases))
	var group errgroup.Group
	group.SetLimit(lookupsAtOnce)
	for i, c := range cases {
		findings[i] = make([]finding, len(c.Stack.AssetUses))
		for j, use := range c.Stack.AssetUses {
			group.Go(func() (err error) {
				findings[i][j], err = t.judge(ctx, c, use)
				return err
			})
		}
	}
	if err := group.Wait(); err != nil {
		return nil, asRejection(err)
	}
	for i, c := range cases {
		for j, f := range findings[i] {
			verdicts[i].Diagnostics = append(verdicts[i].Diagnostics, f.diags.InStack(c.Stack.Name)...)
			if f.disputed {
				verdicts[i].Disputed = append(verdicts[i].Disputed, c.Stack.AssetUses[j].ID)
			}
		}
	}
	return verdicts, nil
}

// trial is one call of JudgeAssets. Its functions read each thing once, and only if it is needed.
type trial struct {
	publisher *Publisher
	records   assettrust.Records
	req       request.Request
	when      assettrust.Moment
	caller    Who
	// senders are the caller and the owner of its upload. They differ if one caller retries the rollout of another.
	senders []string

	policy func() (Policy, error)
	// sources has the digests of the sources of the request's assets, and omitted the assets that the caller has left out, both by ID.
	sources map[string]func() (string, error)
	omitted map[string]bool
	// read maps a place to the function that returns its record.
	read sync.Map
}

func (p *Publisher) newTrial(ctx context.Context, req request.Request, when assettrust.Moment, caller Who) *trial {
	t := &trial{
		publisher: p, records: p.Desk.records(), req: req, when: when, caller: caller, senders: []string{caller.String(), uploaderOf(req)},
		policy:  lazy.Shared(func() (Policy, error) { return ReadPolicy(ctx, p.Desk.Engine.Objects) }),
		sources: map[string]func() (string, error){}, omitted: map[string]bool{},
	}
	digests := &sourceDigests{admitter: p.Desk, req: req}
	for _, a := range req.Assets {
		t.sources[a.ID] = lazy.Shared(func() (string, error) { return digests.of(ctx, a) })
		t.omitted[a.ID] = a.Omitted
	}
	return t
}

// uploaderOf returns the caller who has chosen the content of a request's assets.
func uploaderOf(req request.Request) string {
	key := req.From
	if req.Upload != nil {
		key = req.Upload.Key
	}
	owner, _ := parseUploadKey(key)
	return owner.who.String()
}

// finding is the result for one destination of one stack.
type finding struct {
	diags    diag.Diagnostics
	disputed bool
}

// destination is one destination of one stack, while it is judged.
type destination struct {
	*trial
	assettrust.Case
	use    request.AssetUse
	place  assettrust.Place
	record assettrust.Record
	// inspect returns what is stored there.
	inspect func() (assettrust.Stored, error)
}

func (t *trial) judge(ctx context.Context, c assettrust.Case, use request.AssetUse) (finding, error) {
	if t.sources[use.ID] != nil {
		if err := checkDestination(use.At); err != nil {
			return finding{diags: diag.From(err)}, nil
		}
	}
	there, env, err := asset.To(c.Stack.Acting(ctx, t.req.RunID), assembly.Destination{AssumeRoleARN: use.Role}, asset.Env{Account: c.Stack.Account, Region: c.Stack.Region})
	if err != nil {
		return finding{diags: diag.Errorf("the asset "+labelOf(use)+" has an invalid publishing role", err.Error()).WithCode("asset_unusable")}, nil //nolint:nilerr // it is reported as a diagnostic
	}
	d := destination{trial: t, Case: c, use: use, place: assettrust.File(use.At.Bucket, use.At.Key)}
	d.inspect = func() (assettrust.Stored, error) {
		return t.publisher.Bucket.Inspect(there, use.At.Bucket, use.At.Key)
	}
	if use.At.Bucket == "" {
		at := image.Place{Account: env.Account, Region: use.At.Region, Repository: use.At.Repository, Tag: use.At.Tag}
		d.place = placeOfImage(at)
		d.inspect = func() (assettrust.Stored, error) { return t.publisher.inspectImage(there, at) }
	}
	read, _ := t.read.LoadOrStore(d.place, lazy.Shared(func() (assettrust.Record, error) { return t.records.Read(ctx, d.place) }))
	if d.record, err = read.(func() (assettrust.Record, error))(); err != nil {
		return finding{}, err
	}
	return d.judge(ctx)
}

// trustLevel says how a stack regards one content of a record.
type trustLevel int

const (
	// foreign content is accepted only if the caller has the same.
	foreign trustLevel = iota
	// trusted content is from a caller whose assets the policy lets the deploy use.
	trusted
	// familiar content is from the caller, or the stack uses it already.
	familiar
)

func (d destination) judge(ctx context.Context) (finding, error) {
	digests := d.record.Digests()
	levels := map[string]trustLevel{}
	inDoubt := false
	for _, digest := range digests {
		s, err := d.trustLevelOf(ctx, digest)
		if err != nil {
			return finding{}, err
		}
		levels[digest] = s
		inDoubt = inDoubt || s == foreign || (s == trusted && d.hasApprover())
	}
	if !inDoubt {
		return finding{}, d.noteAcceptance(ctx, digests)
	}
	stored, err := d.stored()
	if err != nil {
		return finding{}, err
	}
	digests = mayBeStored(d.record, stored)
	var all finding
	for _, digest := range digests {
		if levels[digest] == familiar || (levels[digest] == trusted && !d.hasApprover()) {
			continue
		}
		f, err := d.compare(digest, levels[digest], stored)
		if err != nil || f.diags.HasErrors() {
			return f, err
		}
		all.diags = append(all.diags, f.diags...)
		all.disputed = all.disputed || f.disputed
	}
	return all, d.noteAcceptance(ctx, digests)
}

func (d destination) trustLevelOf(ctx context.Context, digest string) (trustLevel, error) {
	publishers := d.record.Publishers(digest)
	if slices.ContainsFunc(publishers, func(who string) bool { return slices.Contains(d.senders, who) }) {
		return familiar, nil
	}
	policy, err := d.policy()
	if err != nil {
		return foreign, err
	}
	deploy := Ask{
		Who: d.caller, Command: runlog.CommandDeploy, Stack: d.Stack.StackRef, Options: d.req.Options, Role: d.req.RoleAsked, Own: d.publisher.Desk.Account,
	}
	if _, no := policy.Decide(deploy); no != nil && d.req.Command == runlog.CommandPlan {
		return familiar, nil // No deploy follows this plan, and its caller may not learn what is published.
	}
	found := foreign
	if slices.ContainsFunc(publishers, func(who string) bool { return policy.acceptsAssetsOf(parseWho(who), deploy, d.Case) }) {
		found = trusted
	}
	if found == trusted && !d.hasApprover() {
		return found, nil
	}
	inUse, err := d.InUse(d.place.Name)
	if inUse && err == nil {
		inUse, err = d.records.Accepted(ctx, d.place, d.user(d.Stack.StackRef), digest)
	}
	if !inUse && err == nil {
		inUse, err = d.hasMovedIn(ctx, digest)
	}
	if inUse {
		found = familiar
	}
	return found, err
}

// hasMovedIn reports whether a resource has brought a content along from a stack that has accepted it.
func (d destination) hasMovedIn(ctx context.Context, digest string) (bool, error) {
	if d.MovedFrom == nil {
		return false, nil
	}
	source, err := d.MovedFrom(d.place.Name)
	if source == nil || err != nil {
		return false, err
	}
	return d.records.Accepted(ctx, d.place, d.user(*source), digest)
}

// user identifies a stack in the notes of what it has accepted. What a preview has accepted does not count for a later stack of its name.
func (d destination) user(stack addrs.StackRef) string {
	if d.req.Options.Group.Preview {
		return stack.String() + " in a preview"
	}
	return stack.String()
}

// hasApprover reports whether somebody may have to approve the plan that is being made. An approver sees the changes of a nested
// template that has been read, so that needs no notice.
func (d destination) hasApprover() bool {
	return d.when == assettrust.BeforePublishing && d.Digest == "" && (d.Stack.Approval != nil || d.inRollout())
}

func (t *trial) inRollout() bool { return t.req.Audit != nil && t.req.Audit.Rollout != "" }

// stored returns what the stack would get from the destination. If the role may not look, any content of the record may be there.
func (d destination) stored() (assettrust.Stored, error) {
	if d.Digest != "" {
		return assettrust.Stored{Exists: true, Digest: d.Digest}, nil
	}
	stored, err := d.inspect()
	_, noStorage := errors.AsType[*asset.MissingTargetError](err)
	_, fromRegistry := errors.AsType[diag.Diagnostics](err)
	switch {
	case noStorage:
		return assettrust.Stored{}, nil
	case fromRegistry || awscall.Rejected(err):
		return assettrust.Stored{Exists: true, Unknown: err.Error()}, nil
	case stored.EmptyArchive != "" && d.sources[d.use.ID] != nil:
		return assettrust.Stored{}, nil // The deploy replaces it.
	}
	return stored, err
}

// compare judges content of another caller that may be stored, by the source that this caller has sent.
func (d destination) compare(digest string, s trustLevel, stored assettrust.Stored) (finding, error) {
	var source string
	err := image.ErrNoSource
	sent := d.sources[d.use.ID]
	if sent != nil {
		source, err = sent()
	}
	unsent := errors.Is(err, image.ErrNoSource)
	// The plan that precedes a deploy has no sources. The deploy sends those that the plan does not report as present.
	sentLater := unsent && sent != nil && d.req.Command == runlog.CommandPlan && !d.inRollout() && (s == foreign || !d.omitted[d.use.ID])
	packed := errors.Is(err, errPacked)
	switch {
	case err != nil && !unsent && !packed:
		return finding{}, err
	case err == nil && d.record.MadeFrom(digest, source), sentLater:
		return finding{disputed: s == foreign}, nil
	case s == trusted:
		return finding{diags: diag.Diagnostics{d.notice(digest, err == nil)}}, nil
	case packed: // The publisher compares it, and the stack's own run finds the result in the record.
		return finding{disputed: true}, nil
	}
	return finding{diags: diag.Diagnostics{d.refusal(digest, stored, unsent)}}, nil
}

// noteAcceptance notes the contents that a stack is about to use. It saves the writes for the only content of an asset that the stack
// already uses, because an earlier deploy has noted that.
func (d destination) noteAcceptance(ctx context.Context, digests []string) error {
	if d.when != assettrust.BeforeUse || len(digests) == 0 {
		return nil
	}
	if len(d.record.Digests()) == 1 && d.Digest == "" {
		if inUse, err := d.InUse(d.place.Name); inUse || err != nil {
			return err
		}
	}
	for _, digest := range digests {
		if err := d.records.Accept(ctx, d.place, d.user(d.Stack.StackRef), digest); err != nil {
			return err
		}
	}
	return nil
}

func labelOf(use request.AssetUse) string { return clip(cmp.Or(use.Label, use.At.Key, use.At.Tag)) }

// origin says who has published a content.
func (d destination) origin(digest string) string {
	return texts.FirstFew(d.record.Publishers(digest), maxNamedPublishers) + " has published " + describeLocation(d.use.At)
}

func (d destination) notice(digest string, compared bool) diag.Diagnostic {
	how := "it was not compared with the requester's source"
	if compared {
		how = "it differs from the requester's source"
	}
	return diag.Diagnostic{
		Severity: diag.Warning, Code: "asset_of_another_caller", Summary: "the asset " + labelOf(d.use) + " comes from another caller",
		Detail: d.origin(digest) + ", and " + how,
		Next:   "The admission policy allows this. To deploy a build of your own instead, synthesize with the context " + stackgroup.SaltKey + ".",
	}
}

func (d destination) refusal(digest string, stored assettrust.Stored, unsent bool) diag.Diagnostic {
	const askAdministrator = `If you trust that caller, an administrator can add it to "acceptAssetsFrom" in your admission rule.`
	out := diag.Diagnostic{
		Severity: diag.Error, Code: "asset_untrusted", Summary: "the asset " + labelOf(d.use) + " comes from a caller who may not deploy this stack",
		Detail: d.origin(digest),
		Next: "Give the asset a key of its own: synthesize with `--context " + stackgroup.SaltKey + "=NAME`. " +
			"A salt won't help if the app or a library sets a custom assetHash: choose another one, or use the same version of the library as that caller. " +
			askAdministrator,
	}
	switch {
	case d.Digest != "":
		out.Next = "Put the template into the app, or publish it under another key. " + askAdministrator
	case unsent && d.omitted[d.use.ID] && d.req.Command == runlog.CommandDeploy:
		// The command line responds to this code by sending what is not present.
		out.Code = codes.AssetOmitted
		out.Detail += ", and the upload does not have your source to compare it with"
		out.Next = "Nothing was changed. Deploy again, or start a new rollout. Both upload that source."
	case unsent && d.req.Options.SkipAssets:
		out.Detail += ", and a deploy that skips assets can't compare it with your source"
		out = out.WithNext("Run ", diag.Slipway("publish-assets"), " first, which compares them, and says what to do if they differ.")
	case unsent && d.when == assettrust.BeforePublishing:
		out.Detail += ", and the upload does not have your source to compare it with"
	default:
		out.Detail += ", and it differs from your source"
	}
	if stored.Unknown != "" {
		out.Detail += "; the stored content could not be checked, which needs s3:GetObject for a file and ecr:BatchGetImage for an image: " + stored.Unknown
	}
	return out
}
