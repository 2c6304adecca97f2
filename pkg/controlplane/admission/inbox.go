package admission

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/appsettings"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/submit"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/plan/allowchange"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// inbox builds the deploy request for a cloud assembly that was uploaded to an inbox (an S3 prefix where every upload starts a deploy).
// The options come from the file slipway.json in the archive, and else from the settings that `slipway synth` has put there.
func (a *uploadAdmission) inbox(ctx context.Context) (request.Request, error) {
	if a.command != runlog.CommandDeploy {
		return request.Request{}, rejection("invalid_submission", "an inbox is for deploys", "the run is a "+string(a.command), "")
	}
	arch, err := a.admitter.open(ctx, upload.Ref{Key: a.ref.Key, Version: a.ref.Version})
	if err != nil {
		return request.Request{}, err
	}
	if arch.reader.Digest() == "" {
		if err := arch.reader.Compute(ctx); err != nil {
			return request.Request{}, err
		}
		arch.computed = true
		if err := a.admitter.storeIndex(ctx, a.runID, arch); err != nil {
			return request.Request{}, err
		}
	}
	if err := arch.checkRoot(); err != nil {
		return request.Request{}, err
	}
	asm, err := arch.assembly(assembly.ReadFS)
	if err != nil {
		return request.Request{}, err
	}
	settings, outdated, err := arch.settings(asm)
	if err != nil {
		return request.Request{}, err
	}
	o, err := arch.options(settings)
	if err != nil {
		return request.Request{}, err
	}
	if o.Commit != "" && audit.Commit(o.Commit) == "" {
		return request.Request{}, rejection("invalid_submission", upload.OptionsFile+" in the upload can't be read", "its commit is not a valid git commit",
			"Use the output of `git rev-parse HEAD`.")
	}
	sub := run.Submission{Command: runlog.CommandDeploy, Options: o.Options, Caller: a.caller(""), Parameters: o.Parameters, Commit: o.Commit}
	sub.SourceURL = settings.SourceURL
	sub.Subject = settings.SubjectOf(o.Commit)
	sub.Message = o.Message
	if o.Flow != "" || o.Environments != "" {
		return a.flow(arch, o, sub)
	}
	stacks, err := o.selectStacks(asm)
	if err != nil {
		return request.Request{}, err
	}
	a.startAudit("", sub)
	if err := rejectPlaintextSecrets(stacks, o.Parameters); err != nil {
		return request.Request{}, err
	}
	warnings, err := checkFindings(stacks, o)
	if err != nil {
		return request.Request{}, err
	}
	// A role works only in its own account, so it also says where the stacks without an account go.
	a.account = Role{ARN: o.Role}.account()
	req, err := a.deploy(ctx, arch, asm, stacks, sub, nil, o.Region, o.Role)
	if err != nil {
		return req, err
	}
	desk := submit.Desk{Account: cmp.Or(a.account, a.admitter.Account), Region: req.Region}
	byStack := map[addrs.StackRef]diag.Diagnostics{}
	for i, s := range stacks {
		byStack[desk.Place(s)] = warnings[i]
	}
	for i, s := range req.Stacks {
		req.Stacks[i].Warnings = byStack[s.StackRef]
	}
	if len(req.Stacks) > 0 {
		req.Stacks[0].Warnings = slices.Concat(req.Stacks[0].Warnings, clipped(asm.Warnings), outdated)
	}
	if body, err := fs.ReadFile(arch.reader.FS(), upload.OptionsFile); err == nil && len(req.Stacks) > 0 {
		if twice := input.DuplicateKey(body); twice != nil {
			req.Stacks[0].Warnings = append(req.Stacks[0].Warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: "duplicate_key", Summary: upload.OptionsFile + " in the upload has a duplicate key",
				Detail: twice.Error(), Next: "Merge the two values into one.",
			})
		}
	}
	return req, nil
}

// selectStacks returns the stacks that an upload deploys. Like a deploy with --all, it must not reach several Stages without naming them.
func (o Options) selectStacks(asm *assembly.Assembly) ([]*assembly.Stack, error) {
	patterns := collections.Map(o.Stacks, func(pattern string) string { return assembly.ExpandStage(asm.Stacks, pattern) })
	opts := assembly.SelectOptions{All: len(o.Stacks) == 0, Exclusively: o.Exclusively}

	if refused, explicit := assembly.OneStage.Check(asm, patterns, opts); refused != nil && !o.Options.Group.Preview {
		list := strings.Join(collections.Map(explicit, strconv.Quote), ", ")
		refused.Next = `Name the Stages or stacks that you mean in "stacks" of ` + upload.OptionsFile + `. To select all of these, write "stacks": [` + list + "]."
		return nil, diag.Diagnostics{*refused}
	}

	stacks, _, err := assembly.Select(asm, patterns, opts)
	return stacks, err
}

// checkRoot rejects an archive that does not have the cloud assembly at its root.
func (a *archive) checkRoot() error {
	if len(a.reader.Files(assembly.ManifestFile)) > 0 {
		return nil
	}
	detail := "it has no " + assembly.ManifestFile + " at its root"
	folder := "cdk.out"
	for _, entry := range a.reader.Files(".") {
		if dir, name, _ := strings.Cut(entry.Path, "/"); name == assembly.ManifestFile {
			folder = clip(dir)
			detail += ", but in the folder " + folder
			break
		}
	}
	return rejection("assembly_not_found", "the archive has no cloud assembly", detail,
		"Zip the contents of "+folder+", and not the folder itself: run `zip -r ../app.zip .` in it.")
}

// setsWaitForLock reports whether slipway.json sets waitForLock. If it doesn't, a deploy started by an upload waits for the stack's lock as
// long as possible, because no user is present to retry the deploy.
func setsWaitForLock(body []byte) bool {
	var parsed struct {
		Options struct {
			WaitForLock *int `json:"waitForLock"`
		} `json:"options"`
	}
	return json.Unmarshal(body, &parsed) == nil && parsed.Options.WaitForLock != nil
}

// settings reads the file that `slipway synth` has written, if the archive has it. If the app was synthesized again by another command,
// the settings probably still hold, but the commit and the job do not.
func (a *archive) settings(asm *assembly.Assembly) (appsettings.File, diag.Diagnostics, error) {
	var f appsettings.File
	if len(a.reader.Files(appsettings.FileName)) == 0 {
		return f, nil, nil
	}
	body, err := fs.ReadFile(a.reader.FS(), appsettings.FileName)
	if err != nil {
		return f, nil, a.rootCause(err)
	}
	if body, err = toStandardJSON(body); err == nil {
		f, err = appsettings.Parse(body)
	}
	if err != nil {
		return f, nil, rejection("invalid_submission", appsettings.FileName+" in the upload can't be read", clip(err.Error()),
			"Run ", diag.Slipway("synth"), " with the release of Slipway that the control plane has.")
	}
	f.Commit = audit.Commit(f.Commit)
	if f.Describes(asm) {
		return f, nil, nil
	}
	f.Commit = ""
	f.Subject = ""
	f.SourceURL = ""
	return f, diag.Diagnostics{{
		Severity: diag.Warning, Code: "settings_outdated", Summary: appsettings.FileName + " in the upload is older than the templates",
		Detail: "the deploy uses its settings, but does not record its commit",
	}}.WithNext("Synthesize the app with ", diag.Slipway("synth"), " before each upload."), nil
}

// options returns the options of the upload. Each key of the archive's slipway.json overrides the app's setting, also with an empty value.
// allowChange follows the rules of the flag.
func (a *archive) options(app appsettings.File) (Options, error) {
	o, err := a.overriding(Options{Commit: app.Commit, Options: request.Options{StackNameTag: app.StackNameTag, MoreSmallStacks: true}})
	// The decoder would merge a map, so the collections get their defaults afterwards.
	if o.Options.Tags == nil {
		o.Options.Tags = app.Tags
	}
	if o.Options.CloudControl == nil {
		o.Options.CloudControl = app.CloudControl
	}
	if o.Options.CloudFormation == nil {
		o.Options.CloudFormation = app.CloudFormation
	}
	if err != nil {
		return o, err
	}
	if err := audit.CheckMessage(o.Message); err != nil {
		return o, err
	}

	o.Options.AllowChange = allowchange.Merge(app.AllowChange, o.Options.AllowChange)
	if _, err := allowchange.Parse(o.Options.AllowChange); err != nil {
		return o, rejection("invalid_submission", "the option allowChange of the upload can't be read", clip(err.Error()),
			"Write each value as [CHECKS=]RESOURCE[#PROPERTY], such as stateful=Data/Orders.")
	}
	return o, nil
}

// overriding returns o with the keys of the archive's slipway.json file, if the file exists.
func (a *archive) overriding(o Options) (Options, error) {
	if len(a.reader.Files(upload.OptionsFile)) == 0 {
		o.Options.WaitForLock = run.MaxWaitForLock
		return o, nil
	}
	body, err := fs.ReadFile(a.reader.FS(), upload.OptionsFile)
	if err != nil {
		return o, a.rootCause(err)
	}
	if body, err = toStandardJSON(body); err == nil {
		err = decodeStrict(body, &o)
	}
	if err != nil {
		return o, rejection("invalid_submission", upload.OptionsFile+" in the upload can't be read", err.Error(),
			"Correct it. docs/reference/admission.md lists its fields.")
	}
	if !setsWaitForLock(body) {
		o.Options.WaitForLock = run.MaxWaitForLock
	}
	if o.Version != submissionVersion {
		return o, rejection("invalid_submission", upload.OptionsFile+" in the upload can't be read",
			fmt.Sprintf("its version is %d, and this control plane reads version %d", o.Version, submissionVersion), "Set its version.")
	}
	return o, nil
}
