package admission

import (
	"context"
	"encoding/json"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/submit"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// flow builds the request for an upload whose slipway.json names a flow. The request has no stacks. The rollout function reads the flow, and
// checks its steps against the inbox's rules.
func (a *uploadAdmission) flow(arch *archive, o Options, sub run.Submission) (request.Request, error) {
	sub.Options = request.Options{} // Each of the rollout's runs records its own.
	a.startAudit("", sub)
	a.audit.Assembly = arch.reader.Digest()
	a.audit.Flow = clip(o.Flow)

	who := a.uploadKey.who
	if !slices.ContainsFunc(a.policy.Rules, func(r Rule) bool { return r.matchesCaller(who) }) {
		return request.Request{}, diag.Diagnostics{*denied(Ask{Who: who}, "no rule of this control plane's policy is for "+who.String())}
	}
	// A rollout's events name their caller as "NAME as PRINCIPAL", so such an inbox could pass for a principal.
	if strings.ContainsFunc(who.Inbox, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }) {
		return request.Request{}, rejection("invalid_submission", "this inbox can't start a rollout", "its name has a space or a control character",
			"Use an inbox with another name.")
	}
	if err := arch.checkFlowOptions(o); err != nil {
		return request.Request{}, err
	}

	req := submit.Desk{Engine: a.admitter.Engine, Region: a.admitter.Region, RunID: a.runID}.WithoutStacks(sub)
	req.Audit = a.audit
	req.From = a.ref.Key
	req.Upload = arch.upload()
	return req, nil
}

// keysOfDeploy are the keys of slipway.json that describe a single deploy.
var keysOfDeploy = []string{"stacks", "exclusively", "options", "parameters", "region", "role"}

// checkFlowOptions refuses a slipway.json that names a file which the archive lacks, or that has keys which a rollout would ignore.
func (a *archive) checkFlowOptions(o Options) error {
	const summary = upload.OptionsFile + " in the upload can't be used"
	if o.Flow == "" {
		return rejection("invalid_submission", summary, `it has "environments", but no "flow"`, `Name the flow's file in "flow".`)
	}
	for _, name := range []string{o.Flow, o.Environments} {
		isIt := func(e upload.Entry) bool { return e.Path == path.Clean(name) }
		if name != "" && !slices.ContainsFunc(a.reader.Files(path.Clean(name)), isIt) {
			return rejection("invalid_submission", summary, "the archive has no file "+clip(name),
				"Copy that file into cdk.out before you zip it, and give its path from there.")
		}
	}

	body, err := fs.ReadFile(a.reader.FS(), upload.OptionsFile)
	if err != nil {
		return a.rootCause(err)
	}
	var written map[string]json.RawMessage
	if body, err = toStandardJSON(body); err == nil {
		err = json.Unmarshal(body, &written)
	}
	for _, key := range slices.Sorted(maps.Keys(written)) {
		// The decoder of Options ignores the case of keys.
		if slices.ContainsFunc(keysOfDeploy, func(other string) bool { return strings.EqualFold(key, other) }) {
			return rejection("invalid_submission", summary, `it has both "flow" and "`+key+`"`,
				"Remove that key. The flow's steps have the stacks and the options, and its environments have the region, the role and the parameters.")
		}
	}
	return err
}

// stacksOfInbox returns the patterns of all stacks that the rules of an upload's inbox apply to. They stand for the stacks of a flow that has
// not been read yet.
func (a *uploadAdmission) stacksOfInbox(key string) (stacks []addrs.StackRef) {
	from, _ := parseUploadKey(key)
	orElse := func(patterns []string, all string) []string {
		if len(patterns) == 0 {
			return []string{all}
		}
		return patterns
	}

	for _, r := range a.policy.Rules {
		if !r.matchesCaller(from.who) {
			continue
		}
		for _, name := range r.Stacks {
			for _, account := range orElse(r.Accounts, a.admitter.Account) {
				for _, region := range orElse(r.Regions, "*") {
					stacks = append(stacks, addrs.StackRef{Account: account, Region: region, Name: name})
				}
			}
		}
	}
	if stacks == nil {
		return []addrs.StackRef{{Account: a.admitter.Account, Region: "*", Name: "*"}}
	}
	return stacks
}

// FlowUpload is an admitted upload with a flow.
type FlowUpload struct {
	Assembly *assembly.Assembly
	// Flow and Environments are the files that slipway.json names. Environments is zero if it names none.
	Flow, Environments File
	// Settings are those of cdk.json that `slipway synth` has recorded.
	Settings request.Options

	archive  *archive
	options  Options
	outdated diag.Diagnostics
}

// File is a text file of an upload.
type File struct {
	// Name is the file's path in the archive, made fit for a message.
	Name string
	Text []byte
}

// Flow opens the archive of an inbox's grant, and calls use with its flow.
func (g *Grant) Flow(ctx context.Context, use func(*FlowUpload) error) error {
	arch, asm, err := g.a.uploaded(ctx, g.a.inboxArchive.Digest)
	if err != nil {
		return asRejection(err)
	}

	u, err := arch.flowUpload(asm)
	if err == nil {
		err = use(u)
	}
	if err != nil {
		return asRejection(arch.rootCause(err))
	}
	return nil
}

func (a *archive) flowUpload(asm *assembly.Assembly) (*FlowUpload, error) {
	app, outdated, err := a.settings(asm)
	if err != nil {
		return nil, err
	}
	u := &FlowUpload{Assembly: asm, archive: a, outdated: outdated, Settings: request.Options{
		Tags: app.Tags, StackNameTag: app.StackNameTag, CloudControl: app.CloudControl, CloudFormation: app.CloudFormation, AllowChange: app.AllowChange,
	}}
	if u.options, err = a.options(app); err != nil {
		return nil, err
	}

	if u.Flow, err = a.textFile(u.options.Flow); err != nil || u.options.Environments == "" {
		return u, err
	}
	u.Environments, err = a.textFile(u.options.Environments)
	return u, err
}

func (a *archive) textFile(name string) (File, error) {
	f := File{Name: clip(path.Clean(name))}
	body, err := fs.ReadFile(a.reader.FS(), path.Clean(name))
	if err != nil {
		return f, err
	}

	if err = input.Size(int64(len(body)), limits.Settings); err == nil {
		f.Text, err = input.Text(body)
	}
	return f, f.Unreadable(err)
}

// Unreadable returns the refusal of an upload whose file has an error, or nil if err is nil.
func (f File) Unreadable(err error) error {
	if err == nil {
		return nil
	}
	return rejection("invalid_submission", f.Name+" in the upload can't be read", clip(err.Error()), "Correct the file, and upload the archive again.")
}

// CheckValues refuses the values of NoEcho parameters among those of one environment, which are listed by stack ID and name.
func (u *FlowUpload) CheckValues(parameters map[string]map[string]string) error {
	given := slices.DeleteFunc(slices.Clone(u.Assembly.Stacks), func(s *assembly.Stack) bool { return len(parameters[s.ID]) == 0 })
	return rejectPlaintextSecrets(given, parameters)
}

// CheckStacks makes the checks of a plain upload on the stacks of the flow, so that none stops the rollout at a later stage. It returns the
// upload's warnings.
func (u *FlowUpload) CheckStacks(stacks []*assembly.Stack) (diag.Diagnostics, error) {
	if err := assembly.Supported(stacks); err != nil {
		return nil, err
	}
	findings, err := checkFindings(stacks, u.options)
	if err != nil {
		return nil, err
	}
	return slices.Concat(slices.Concat(findings...), clipped(u.Assembly.Warnings), u.outdated), nil
}

// CheckAssets refuses stacks whose container images or generated files the archive lacks.
func (u *FlowUpload) CheckAssets(stacks []*assembly.Stack) error {
	return u.archive.missingAssets(stacks).Err()
}
