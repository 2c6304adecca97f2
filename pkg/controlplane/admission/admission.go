package admission

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/accounts/inspection"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/submit"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// submissionTTL is how long a submission (an uploaded request to run a command) remains valid. The limit prevents someone from running a
// forgotten submission years later.
const submissionTTL = 24 * time.Hour

// Desk decides whether to carry out the commands, such as a deploy, that callers upload to one S3 bucket. It checks each upload against the
// admission policy, which says who may deploy what. It converts a permitted upload into a request for the deploy engine.
type Desk struct {
	Engine *run.Engine
	Bucket upload.ObjectAPI
	// Name is the bucket's name.
	Name string
	// Account and Region are where the control plane (the service that runs deploys for a team) is installed. It owns the bucket.
	Account string
	Region  string
	// Limits are the limits on uploaded archives. The zero value means upload.DefaultLimits.
	Limits upload.Limits
	// OwnStorage makes deploys publish their assets to storage that Slipway manages, instead of the storage that `cdk bootstrap` creates.
	// It applies only in the accounts and regions where Slipway's storage exists.
	OwnStorage bool
	// Reports writes results to S3, where the caller can read them. The Answer method needs it to respond to commands such as listing
	// stacks.
	Reports *Reports
	// Inspect is accounts.Accounts.Inspect. It may be nil.
	Inspect func(context.Context, inspection.Request) inspection.Role
}

var _ run.Admission = (*Desk)(nil)

// Caller implements run.Admission.
func (d *Desk) Caller(ref execution.UploadRef) (string, error) {
	p, ok := parseUploadKey(ref.Key)
	if !ok {
		return "", rejection(codes.NotAdmitted, "the upload has no known owner",
			fmt.Sprintf("%q is neither below uploads/CALLER/ nor below inbox/NAME/", clip(ref.Key)),
			"Upload archives to an inbox: inbox/NAME/FILE.zip.")
	}
	return p.who.String(), nil
}

// Request implements run.Admission. It checks an upload against the admission policy, and converts it to a request for the engine.
// If it rejects the upload, only the Audit field of the returned request is set.
func (d *Desk) Request(ctx context.Context, runID string, command runlog.Command, ref execution.UploadRef) (request.Request, error) {
	p, ok := parseUploadKey(ref.Key)
	if !ok {
		_, err := d.Caller(ref)
		return request.Request{}, err
	}
	policy, err := readPolicyInForce(ctx, d.Engine.Objects)
	if err != nil {
		return request.Request{}, err
	}
	a := &uploadAdmission{admitter: d, policy: policy, ref: ref, uploadKey: p, runID: runID, command: command}
	var req request.Request
	if p.who.Inbox != "" {
		req, err = a.inbox(ctx)
	} else {
		req, err = a.submission(ctx)
	}
	if err == nil {
		err = a.checkFreezes(req)
	}
	if err != nil {
		return request.Request{Audit: a.audit}, asRejection(err)
	}
	return req, nil
}

// uploadAdmission holds the data needed to check one uploaded command against the admission policy (the rules on who may deploy what), and
// to convert the command into a request for the deploy engine.
type uploadAdmission struct {
	admitter  *Desk
	policy    Policy
	ref       execution.UploadRef
	uploadKey parsedKey
	runID     string
	command   runlog.Command
	// account is the target account for environment-agnostic stacks. "" means the control plane's account.
	account string
	// uploader is the principal who uploaded the cloud assembly's zip file. "" means the same principal who sent this request.
	uploader string
	// inboxArchive is set if the cloud assembly of a rollout is from an upload to an inbox.
	inboxArchive *request.InboxArchive
	// audit describes the request for the audit trail. It is nil until the uploaded object has been read. Anyone can cite an S3 key with
	// somebody else's name in it, so the name counts only once an object is found at that key.
	audit *runlog.Audit
}

// startAudit initializes a.audit, which records who requested the command and with which options. name is the name that the caller claims
// to have. It is not verified.
func (a *uploadAdmission) startAudit(name string, sub run.Submission) {
	a.audit = &runlog.Audit{Principal: a.uploadKey.who.String(), Name: clip(name), Commit: audit.Commit(sub.Commit), Options: audit.OptionNames(sub.Options)}
	a.audit.AllowChange = audit.AllowChange(sub.Options)
	a.audit.SourceURL = audit.SourceURL(sub.SourceURL)
	a.audit.Subject = audit.Subject(sub.Commit, sub.Subject)
	a.audit.Message = audit.Message(sub.Message)
	a.audit.PrincipalARN = a.policy.ARNOf(a.uploadKey.who.Principal)
}

// caller returns the text that names the caller in locks and logs, in the form "NAME as ID". NAME is the name that the caller claims to
// have. ID is the identity that the upload's S3 key proves. If name is empty, the result is only the ID.
func (a *uploadAdmission) caller(name string) string {
	who := a.uploadKey.who.String()
	if name = clip(state.Printable(name)); name == "" {
		return who
	}
	return name + " as " + who
}

// read reads the JSON document in which the caller describes its command. It rejects a document that was written for a different run ID or
// command.
func (a *uploadAdmission) read(ctx context.Context) (Submission, error) {
	var s Submission
	if a.ref.Key != SubmissionKey(a.uploadKey.who.Principal, a.runID) {
		return s, rejection("invalid_submission", "the upload is not a submission of this run", fmt.Sprintf("it is %q", clip(a.ref.Key)), "")
	}
	if err := a.document(ctx, &s); err != nil {
		return s, err
	}
	switch {
	case s.Version != submissionVersion:
		return s, rejection("invalid_submission", "the submission can't be read",
			fmt.Sprintf("its version is %d, and this control plane reads version %d", s.Version, submissionVersion), "Use the release of Slipway that the control plane has.")
	case s.RunID != a.runID || s.Command != a.command:
		return s, rejection("invalid_submission", "the submission is for another run", "", "")
	case s.Protocol < oldestProtocol && s.Command != runlog.CommandCancel:
		return s, rejection("command_line_outdated", "the command line is too old for this control plane",
			fmt.Sprintf("it has sent protocol %d, and the control plane needs at least protocol %d", s.Protocol, oldestProtocol),
			"Install Slipway "+oldestRelease+" or later, at best the release of the control plane, and run the command again.")
	}
	return s, nil
}

// document decodes the uploaded JSON document. It rejects an upload that is more than a day old.
func (a *uploadAdmission) document(ctx context.Context, into any) error {
	obj, err := a.admitter.openObject(ctx, upload.Ref{Key: a.ref.Key, Version: a.ref.Version})
	if err != nil {
		return err
	}
	switch {
	case obj.Size > maxSubmission:
		return rejection("invalid_submission", "the submission is too large", fmt.Sprintf("it has %d bytes, and the limit is %d", obj.Size, maxSubmission), "")
	case !obj.Modified.IsZero() && a.admitter.Engine.Clock.Now().Sub(obj.Modified) > submissionTTL:
		return rejection("submission_expired", "the submission has expired", "it was uploaded more than a day ago and never started", "Run the command again.")
	}
	body, err := io.ReadAll(io.NewSectionReader(obj, 0, obj.Size))
	if err != nil {
		return err
	}
	if err := decodeStrict(body, into); err != nil {
		return rejection("invalid_submission", "the submission can't be read", err.Error(), "Use the release of Slipway that the control plane has.")
	}
	return nil
}

// submission reads the JSON document in which a caller describes its command, and converts it to a request for the engine.
func (a *uploadAdmission) submission(ctx context.Context) (request.Request, error) {
	s, err := a.read(ctx)
	if err != nil {
		return request.Request{}, err
	}
	sub := run.Submission{
		Command: s.Command, Of: s.Of, Options: s.Options, PlanRun: s.PlanRun, Caller: a.caller(s.Caller), Parameters: s.Parameters, Commit: s.Commit,
		ShowPlan: s.ShowPlan, Unreviewed: s.Unreviewed, SourceURL: s.SourceURL, Watch: s.Watch, Hotswap: s.Hotswap,
		Consented: s.Consented, Executed: s.Executed,
		Subject: s.Subject, Message: s.Message,
	}
	a.startAudit(s.Caller, sub)
	if s.Detach {
		a.audit.Options = collections.SortUnique(append(a.audit.Options, audit.Detach))
	}
	if s.Watch {
		a.audit.Options = collections.SortUnique(append(a.audit.Options, audit.Watch))
	}
	if s.Command == runlog.CommandPlan && !slices.Contains([]runlog.Command{runlog.CommandDeploy, runlog.CommandDestroy, runlog.CommandRollback}, s.Of) {
		return request.Request{}, rejection("invalid_submission", "the submission does not say what to plan", "", "")
	}
	a.audit.For = sub.PlansFor()
	a.account = s.Account
	return a.submitted(ctx, s, sub)
}

// submitted builds the deploy engine's request for the stacks that the caller selected in s. For a deploy, it reads those stacks from the
// cloud assembly that the caller uploaded.
func (a *uploadAdmission) submitted(ctx context.Context, s Submission, sub run.Submission) (request.Request, error) {
	if !sub.Deploys() {
		return a.request(ctx, nil, s.describedStacks(), sub, s.Region, s.Role)
	}
	arch, asm, err := a.uploaded(ctx, s.Assembly)
	if err != nil {
		return request.Request{}, err
	}
	stacks, err := s.stacksIn(asm, sub.Command)
	if err != nil {
		return request.Request{}, err
	}
	if err := confine(asm, stacks, sub); err != nil {
		return request.Request{}, arch.rootCause(err)
	}
	if err := rejectPlaintextSecrets(stacks, s.Parameters); err != nil {
		return request.Request{}, err
	}
	if len(s.Sealed) > 0 {
		if sub.Parameters, err = a.unseal(ctx, s); err != nil {
			return request.Request{}, err
		}
	}
	req, err := a.deploy(ctx, arch, asm, stacks, sub, s.Images, s.Region, s.Role)
	if err != nil {
		return req, err
	}
	if a.inboxArchive != nil { // Such an archive has all of its assets itself.
		return req, a.admitter.passIndexOn(ctx, a.runID, arch)
	}
	if sub.Command == runlog.CommandDeploy || (s.FindAssets && a.mayFindAssets(req)) {
		err = a.admitter.locateSources(ctx, arch, &req)
	}
	return req, err
}

// confine refuses an assembly in which the selected stacks are not complete. A refactor and a prune need all stacks, because they act on
// what has left the app.
func confine(asm *assembly.Assembly, selected []*assembly.Stack, sub run.Submission) error {
	switch {
	case asm.IsWhole():
		return nil
	case sub.Command == tasks.Refactor, sub.Options.Group.Prune:
		return asm.Confine(slices.Clone(asm.Stacks))
	}

	return asm.Confine(assembly.WithDependencies(selected))
}

// uploaded opens the uploaded zip file that has the given SHA-256 digest, and reads the cloud assembly in it, which may be partial.
func (a *uploadAdmission) uploaded(ctx context.Context, digest string) (*archive, *assembly.Assembly, error) {
	if b, err := hex.DecodeString(digest); err != nil || len(b) != sha256.Size {
		return nil, nil, rejection("invalid_submission", "the submission has no assembly", "it has no assembly digest", "")
	}
	arch, err := a.openAssembly(ctx, digest)
	if err != nil {
		return nil, nil, err
	}
	if err := arch.reader.Verify(digest); err != nil {
		return nil, nil, err
	}
	asm, err := arch.assembly(assembly.ReadPartialFS)
	return arch, asm, err
}

func (a *uploadAdmission) openAssembly(ctx context.Context, digest string) (*archive, error) {
	if a.inboxArchive != nil {
		return a.admitter.openOfInbox(ctx, *a.inboxArchive)
	}
	return a.admitter.open(ctx, upload.Ref{Key: ArchiveKey(cmp.Or(a.uploader, a.uploadKey.who.Principal), digest)})
}

// describedStacks builds the stacks from the names, accounts and regions that the caller listed in s. It is for commands such as destroy,
// for which the caller uploads no cloud assembly.
func (s Submission) describedStacks() []*assembly.Stack {
	var out []*assembly.Stack
	for _, d := range s.Stacks {
		out = append(out, &assembly.Stack{
			ID: d.ID, Name: d.Name, DisplayName: d.DisplayName, Account: d.Account, Region: partition.Region(d.Region), DependsOn: d.DependsOn,
			TerminationProtection: d.TerminationProtection,
		})
	}
	return out
}

// stacksIn finds the submission's stacks in the assembly. A refactor may also describe stacks that have left the app.
func (s Submission) stacksIn(asm *assembly.Assembly, command runlog.Command) ([]*assembly.Stack, error) {
	wanted := map[string]bool{}
	for _, d := range s.Stacks {
		wanted[d.ID] = true
	}
	var out []*assembly.Stack
	for _, stack := range asm.Stacks {
		if wanted[stack.ID] {
			out = append(out, stack)
			delete(wanted, stack.ID)
		}
	}
	for _, stack := range s.describedStacks() {
		if command == tasks.Refactor && wanted[stack.ID] && stack.Name != "" {
			out = append(out, stack)
			delete(wanted, stack.ID)
		}
	}
	if len(wanted) > 0 {
		return nil, rejection("invalid_submission", "the assembly lacks some of the submission's stacks",
			"it lacks "+clip(strings.Join(slices.Sorted(maps.Keys(wanted)), ", ")), "")
	}
	return out, nil
}

// unseal decrypts the NoEcho stack parameters in a caller's uploaded request. It returns them merged with the plaintext parameters, by
// stack ID and then by parameter name.
func (a *uploadAdmission) unseal(ctx context.Context, s Submission) (map[string]map[string]string, error) {
	if a.admitter.Engine.Vault == nil {
		return nil, rejection("vault_key_missing", "sealed parameters can't be opened", "this control plane has no vault key", "")
	}
	plain, err := a.admitter.Engine.Vault.Sealer.Open(ctx, s.Sealed, a.ref.Key)
	if errors.Is(err, secret.ErrSealed) {
		return nil, rejection("invalid_submission", "sealed parameters can't be opened", "they were sealed with another key, or for another submission",
			"Run the command again.")
	}
	if err != nil {
		return nil, fmt.Errorf("opening the sealed parameters of run %s: %w", a.runID, err)
	}
	var secrets map[string]map[string]string
	if json.NewDecoder(bytes.NewReader(plain)).Decode(&secrets) != nil {
		return nil, rejection("invalid_submission", "sealed parameters can't be read",
			"they are not what was expected", "") // omit the decoder's error, because it could quote a secret
	}
	all := map[string]map[string]string{}
	for _, values := range []map[string]map[string]string{s.Parameters, secrets} {
		for id, of := range values {
			if all[id] == nil {
				all[id] = map[string]string{}
			}
			maps.Copy(all[id], of)
		}
	}
	return all, nil
}

// rejectPlaintextSecrets rejects plaintext values for parameters that should have been encrypted. Anyone with read access to the uploads
// bucket could see such values.
func rejectPlaintextSecrets(stacks []*assembly.Stack, parameters map[string]map[string]string) error {
	for _, s := range stacks {
		_, secret, err := run.DivideParameters(s.Template, parameters[s.ID])
		if err != nil {
			return diag.From(err).InStack(s.Name)
		}
		if len(secret) > 0 {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: "secret_in_plaintext", Stack: s.Name, Path: "Parameters",
				Summary: "the value of parameter " + slices.Sorted(maps.Keys(secret))[0] + " was uploaded in plaintext",
				Detail:  "it is a NoEcho parameter, or one that the template does not declare",
			}}.WithNext("Rotate that secret. Use a dynamic reference instead of the parameter, or pass its value to ",
				diag.Slipway("deploy"), ", which encrypts it.")
		}
	}
	return nil
}

// deploy builds the deploy engine's request for stacks from an uploaded cloud assembly. An upload to an inbox must have the stacks'
// assets too.
func (a *uploadAdmission) deploy(ctx context.Context, arch *archive, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission, images map[string]string, region, role string) (request.Request, error) {
	a.audit.Assembly = arch.reader.Digest()
	if a.uploadKey.who.Inbox != "" && !sub.Options.SkipAssets {
		if diags := arch.missingAssets(stacks); diags.HasErrors() {
			return request.Request{}, diags
		}
	}
	req, err := a.request(ctx, asm, stacks, sub, region, role)
	if err != nil {
		return req, arch.rootCause(err)
	}
	req.Upload = arch.upload()
	req.Images = images
	return req, nil
}

// request checks that the admission policy lets the caller run the command on every stack. It then builds the request for the deploy
// engine.
func (a *uploadAdmission) request(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission, region, role string) (request.Request, error) {
	d := a.admitter
	region = cmp.Or(partition.Region(region), d.Region)
	if len(stacks) == 0 {
		return request.Request{}, rejection("invalid_submission", "the submission names no stack", "", "")
	}
	roles := map[string]*acting.Role{}
	desk := submit.Desk{
		Engine: d.Engine, Account: cmp.Or(a.account, d.Account), Region: region, RunID: a.runID,
		Accounts: submit.Accounts{ByStack: roles}, OwnStorage: d.OwnStorage,
	}
	if sub.Options.Revert != nil { // The rules judge the options that apply.
		sub.Options = option.ForRevert(sub.Options)
	}
	group, err := a.impliedPreview(ctx, sub, collections.Map(stacks, desk.Place))
	if err != nil {
		return request.Request{}, err
	}
	var denied diag.Diagnostics
	approvals := map[addrs.StackRef]*request.Approval{}
	for i, s := range stacks {
		if why := whyInvalid(desk.Place(s)); why != "" {
			return request.Request{}, rejection("invalid_stack_name", "the submission names an invalid stack", clip(s.Name)+": "+why, "Synthesize the app again.")
		}
		ask := Ask{Who: a.uploadKey.who, Command: sub.Command, Of: sub.Of, Stack: desk.Place(s), Options: sub.Options, Role: role, Own: d.Account}
		ask.Options.Group = group
		ask = a.policy.judgedAs(ask)
		rule, no := a.policy.ruleFor(ask)
		if no != nil {
			denied = append(denied, *no)
		}
		roles[s.ID] = rule.role(ask).assumedBy(ask.Who)
		approvals[ask.Stack] = toRequest(a.policy.Approvals(ask)...)
		if i < audit.MaxStacks {
			a.audit.Stacks = append(a.audit.Stacks, runlog.AuditedStack{StackRef: ask.Stack, Role: cmp.Or(roles[s.ID], &acting.Role{}).ARN})
		}
	}
	if denied.HasErrors() {
		return request.Request{}, denied
	}
	sub.Options.Policies = slices.Concat(a.policy.Plans, sub.Options.Policies)
	sub.Options.CloudControl = slices.Concat(a.policy.CloudControl, sub.Options.CloudControl)
	sub.Options.CloudFormation = slices.Concat(a.policy.CloudFormation, sub.Options.CloudFormation)
	req, err := desk.Prepare(ctx, asm, stacks, sub)
	if err != nil {
		return req, err
	}
	if req.Options.Revert != nil {
		a.admitRevert(&req, approvals, sub.Chosen)
	}
	req.From = a.ref.Key
	req.Audit = a.audit
	req.RoleAsked = role
	req.Options.Group = group
	for i, s := range req.Stacks {
		req.Stacks[i].Approval = approvals[s.StackRef]
	}
	if err := a.admitDrift(&req); err != nil {
		return request.Request{}, err
	}
	a.admitMoves(&req)
	err = a.admitGroup(ctx, &req)
	return req, err
}
