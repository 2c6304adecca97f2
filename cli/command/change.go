package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/internal/watchloop"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/cli/views/pipeline"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/resume"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
	"github.com/slipway-cdk/slipway/pkg/report/rehearsal"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// defaultConcurrency is the default number of resource operations that run in parallel in one wave (a batch of operations that start
// together because their dependencies are complete).
const defaultConcurrency = plan.MapWidth

// changeFlags say how a deploy, destroy or rollback is approved, started and displayed.
type changeFlags struct {
	Yes      bool
	DryRun   bool
	Detach   bool
	JSON     bool
	JSONInto string
	Message  string

	cdkCompat cdkFlags
	// keepsStateful, if not empty, makes the deploy always ask before it deletes or replaces a stateful resource. Its value names the
	// feature that requires the prompt: "watch" or "--hotswap".
	keepsStateful string
	// planWasShown is true if the change is one step of a command that has shown its whole plan.
	planWasShown bool
}

func (f *changeFlags) register(cmd *cobra.Command, verb string) {
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVarP(&f.Yes, "yes", "y", false, "don't ask")
		fs.BoolVar(&f.DryRun, "dry-run", false, "show the plan and stop")
		fs.BoolVar(&f.Detach, "detach", false, "return once the run has started; follow it with slipway runs watch")
		messageFlag(fs, &f.Message)
	})
	jsonFlag(cmd, &f.JSON, "print one JSON document when the "+verb+" has ended")
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.JSONInto, "json-into", "", "write every event as a line of JSON into `FILE`")
	})
}

func messageFlag(fs *pflag.FlagSet, message *string) {
	fs.StringVar(message, "message", "", "say why, in a `TEXT` that approvers and the audit trail show to everybody")
}

func checkMessage(message string) error {
	if len(message) > audit.MaxMessage {
		return usage(fmt.Sprintf("--message has %d bytes, and the limit is %d", len(message), audit.MaxMessage), "Shorten it.")
	}
	return nil
}

// check validates the flags, and the options that deploy, destroy and rollback share.
func (f *changeFlags) check(streams *views.Streams, given option.Given) error {
	switch {
	case given.LockTimeout < 0 || given.LockTimeout > run.MaxWaitForLock*time.Second:
		return usage("--wait-for-lock must be between 0 and 2h", "")
	case f.Detach && f.JSONInto != "":
		return usage("--json-into can't be written if the command returns before the run ends", "Leave out --detach.")
	case f.Detach && f.cdkCompat.OutputsFile != "":
		return usage("--outputs-file can't be written if the command returns before the run ends", "Leave out --detach.")
	}
	if err := checkMessage(f.Message); err != nil {
		return err
	}
	if err := given.ResourceTimeouts.Check(); err != nil {
		return err
	}

	if given.Concurrency != 0 && given.Concurrency < defaultConcurrency {
		streams.Notice("--concurrency %d lowers the limit on a stack's operations from %d. Unlike in cdk, it is not the number of stacks.",
			given.Concurrency, defaultConcurrency)
	}
	return f.cdkCompat.check(streams)
}

// change is one deploy, destroy or rollback to plan or to carry out.
type change struct {
	*backend
	// desired has the stacks. It has no assembly if the change needs no app.
	desired
	command runlog.Command
	options option.Given
	flags   changeFlags
	// role holds the results of checking the execution role's permissions. Only the bootstrap command sets it.
	role []finding.Check
	// saved is true if the plan will be written to a file for a later deploy. The run that computes the plan is normally discarded, but is
	// then kept in the history of runs.
	saved bool
	// executed is true if the command goes on to carry the plan out. Only then may planning recover interrupted runs.
	executed bool
	// ignoresDeleteRetained is true if the user has passed --delete-retained against real AWS. The flag has no effect there, except in a
	// preview (a group of temporary stacks), so the command may print a warning.
	ignoresDeleteRetained bool
	// printsPlan is true if the command prints its plan as text. shown then has the warnings that the plan makes needless.
	printsPlan bool
	shown      planview.Shown
	// planWarnings are the warnings that were shown with the plan, or by it.
	planWarnings diag.Diagnostics
	// waitsShown are the reasons of the waits that were printed before the plan.
	waitsShown []string
	// checkSavedPlan, if set, checks the new plan against a saved plan that was already reviewed. It returns an error if the two plans differ.
	checkSavedPlan func([]plan.StackView) error
	// consented has the losses that a saved plan has shown.
	consented []plan.Consent
	// versioned has the records of all stacks, if the change is a revert.
	versioned []stackview.Versioned
	// watch is nil unless the change is a deploy of the watch command.
	watch *watchloop.Loop
}

// words returns three texts for the command's messages. For a deploy, they are the progress title "Deploying", the word "deployed" for the
// result, and the question "Deploy these changes?".
func (c *change) words() (going, done, question string) {
	switch c.command {
	case runlog.CommandDestroy:
		return "Destroying", "destroyed", "Destroy this?"
	case runlog.CommandRollback:
		return "Rolling back", "rolled back", "Roll back these changes?"
	}
	if c.options.Revert != nil {
		return "Reverting", "reverted", "Revert these changes?"
	}
	return "Deploying", "deployed", "Deploy these changes?"
}

// run carries out the change. It computes the plan, asks for approval, shows the progress and prints the result. It returns an exitError
// for a failure that it has already printed. The caller must print any other error.
func (c *change) run(ctx context.Context) error {
	if err := c.completeOptions(ctx); err != nil {
		return err
	}
	c.flags.Yes = c.flags.Yes || c.flags.cdkCompat.RequireApproval == approveNever
	return c.execute(ctx)
}

// completeOptions sets the options that come from the global flags, the environment, cdk.json and policy files.
func (c *change) completeOptions(ctx context.Context) (err error) {
	o := &c.options
	o.StateAccount = cmp.Or(o.StateAccount, c.selector.Scope.StateAccount)
	o.WaitForLock = int((o.LockTimeout + time.Second - 1) / time.Second)
	if c.command == runlog.CommandDeploy {
		version, err := state.ParseFormat(c.Getenv(state.FormatVariable))
		if err != nil {
			return err
		}
		o.StateFormat = cmp.Or(o.StateFormat, version)
	}
	if err := chooseRoutes(&o.Options); err != nil {
		return err
	}
	o.Policies, err = appendPolicies(ctx, o.Policies, o.PolicyFiles)
	return err
}

// execute implements run, after the options are complete.
func (c *change) execute(ctx context.Context) error {
	events, err := openEvents(c.flags.JSONInto)
	if err != nil {
		return err
	}
	defer events.close() //nolint:errcheck // the file stays empty until follow, which closes it and reports any error

	sub := run.Submission{Command: c.command, Options: c.options.Options, Parameters: c.parameters, Detach: c.flags.Detach, Caller: caller(c.Getenv)}
	sub.Watch = c.flags.keepsStateful == "watch"
	sub.Hotswap = c.flags.keepsStateful == "--hotswap"
	sub.Message = c.flags.Message
	found := make(chan gitRevision, 1)
	if c.command == runlog.CommandDeploy && !c.flags.DryRun && c.options.Revert == nil {
		go func() { found <- gitHead(ctx) }() // This can be slow, because git compares every tracked file.
	} else {
		found <- gitRevision{}
	}
	addCommit := func() {
		head := <-found
		sub.Commit = head.hash
		sub.Subject = head.subject
	}
	sub.SourceURL = pipeline.SourceURL(c.Getenv)
	c.executed = !c.flags.DryRun
	c.printsPlan = !c.flags.JSON && !c.flags.planWasShown && (!c.Streams.Quiet || !c.flags.Yes || c.flags.DryRun)
	var p planned
	submitted := c.needsNoPlanRun()
	if submitted {
		addCommit()
		p, err = c.submitAndPlan(ctx, sub)
	} else if p, err = c.plan(ctx); err == nil && c.checkSavedPlan != nil {
		err = c.checkSavedPlan(p.views)
	}
	if err != nil {
		return err
	}
	if slices.ContainsFunc(p.warnings, func(d diag.Diagnostic) bool { return d.Code == codes.NothingToRollBack }) {
		return nothingToRollBack(c.Streams, c.cmd.Flags().Args(), len(c.stacks), c.flags.JSON)
	}
	c.noticeUnselected(p.views)
	shown := c.toShow(p.views)
	if c.reports.Plans != nil {
		c.reports.Plans = shown
	}
	if p.views != nil && c.printsPlan {
		c.Streams.Plan(c.Streams.Out, shown, views.Summary)
	}
	if c.command == runlog.CommandDestroy && !plancheck.Count(p.views).Any() {
		warnDeployedElsewhere(ctx, c.backend, c.stacks)
	}
	if c.ignoresDeleteRetained {
		warnOfDeleteRetained(c.Streams, p.views)
	}
	if c.settings.requireApproval != "" && c.flags.keepsStateful != "watch" {
		c.Streams.Notice("Using %s.", c.settings.requireApproval)
	}
	c.warnOfIgnoredLevel()
	if c.flags.DryRun {
		if c.flags.JSON {
			return views.WriteJSON(c.Streams.Out, views.ResultDocument{
				Result: runlog.ResultSucceeded, Runs: []views.RunDocument{}, Plan: p.views, Diagnostics: c.planWarnings, ExecutionRole: c.role,
				Allowed: c.allowed(p.views), Simulated: c.Streams.Simulated,
			})
		}
		c.Streams.Allowed(c.allowed(p.views))
		return nil
	}
	// Ask for approval if it is needed. A plan without changes needs none, but the run still starts, so that the stack outputs are resolved
	// again. That is safe, because the run can't make changes that are not in the plan.
	asked, err := c.askIfNeeded(ctx, p)
	if err != nil {
		return err
	}
	sub.Consented = c.consented
	if asked && c.command == runlog.CommandDeploy {
		sub.Consented = append(sub.Consented, planrisk.ConsentTo(p.views)...)
	}

	runID := p.runID
	command := &resume.Command{Plane: c.plane, Assembly: c.asm, Stacks: c.stacks, Approved: p.views}
	if !submitted {
		// Setting PlanRun makes the run check that its changes match the plan that was just computed. Skip that check if the user passed
		// both --yes and --wait-for-lock. The process that holds the stack's lock is likely to change the stack, which would make the plan
		// stale.
		if !c.flags.Yes || c.options.LockTimeout == 0 || c.checkSavedPlan != nil || c.flags.keepsStateful != "" {
			sub.PlanRun = p.runID
			reviewed := asked || c.checkSavedPlan != nil || c.flags.keepsStateful != ""
			sub.Unreviewed = c.flags.Yes && !reviewed
			// The live values are read again only if the user had time to change them.
			sub.Options.SkipLiveReads = sub.Options.SkipLiveReads || !asked
		}
		addCommit()
		command.Submission = sub
		if runID, err = command.Start(ctx); err != nil {
			return err
		}
		c.requests.Save(runID)
	}
	if reports := c.plane.Capabilities().Reports; reports != nil {
		c.Streams.Notice("To see the run in a browser, run %s.", diag.Slipway("console", runID))
		if link := reports.Link(runID); link != "" && c.Streams.Verbose { // A caller's policy does not let it open that page.
			c.Streams.Notice("With access to Step Functions, you can also open %s", link)
		}
	}
	if c.flags.Detach && (!submitted || ctx.Err() == nil) {
		c.reports.Detached = runID
		c.Streams.Allowed(c.allowed(p.views))
		return c.detached(ctx, runID)
	}
	if c.command == runlog.CommandDeploy {
		defer c.reportExpiry(ctx, c.options.Group)
	}
	// After the run, its duration is compared with the estimate that `slipway rehearse` may have saved. The estimate's key is derived from
	// the plan. Compute the key now, so that the plan need not stay in memory during the run.
	rehearsed := rehearsal.Key(p.views)
	if err := c.follow(ctx, command, runID, events); err != nil {
		return err
	}
	compareRehearsal(ctx, c.backend, runID, rehearsed)
	return nil
}

// approve asks the user to approve the plan. Without a terminal, it fails and reports the changes that need approval.
func (c *change) approve(ctx context.Context, p planned) error {
	_, done, question := c.words()
	counts := planview.CountRows(p.views)
	if c.flags.JSON {
		c.Streams.Plan(c.Streams.Err, c.toShow(p.views), views.Summary)
	}
	c.Streams.Allowed(c.allowed(p.views))
	unallowed := c.unallowed(p.views)
	switch { // show the changes that need approval
	case !plancheck.Reaches(c.flags.cdkCompat.RequireApproval, unallowed):
	case c.flags.cdkCompat.RequireApproval == approveBroadening && !c.Streams.Verbose:
		c.Streams.Broadening(unallowed, c.flags.JSON)
	case c.flags.cdkCompat.RequireApproval == approveDestructive:
		c.Streams.Destructive(c.Streams.Err, views.RisksOf(unallowed))
	case c.flags.cdkCompat.RequireApproval == approveStateful:
		c.Streams.Stateful(c.Streams.Err, views.RisksOf(unallowed))
	}
	if !c.Streams.InTerminal {
		reason := "is not empty"
		if level := c.flags.cdkCompat.RequireApproval; !plancheck.Reaches(level, unallowed) && planrisk.RevertsDrift(p.views) {
			reason = "reverts drift"
		} else if slices.Contains([]string{approveBroadening, approveDestructive, approveStateful}, level) {
			reason = "reaches the level " + level
		}
		d := diag.Diagnostic{
			Severity: diag.Error,
			Code:     "approval_needed",
			Summary:  "approval is needed, but Slipway can't prompt for it",
			Detail:   fmt.Sprintf("standard input is not a terminal, and the plan %s: %s", reason, counts),
			Next:     "Review the plan above, then repeat the command with --yes.",
		}
		if refusal := planrisk.Refusal(planrisk.Unconsented(p.views)); refusal != nil {
			further := map[string]string{
				codes.DataLoss: "its loss of data", codes.RevertHeld: "the change of a reverted stack", codes.RevertInexact: "a revert that is not exact",
			}
			d = d.WithNext(d.Next, " That alone does not allow ", further[refusal[0].Code], ". ", refusal[0].NextText())
		}
		if !c.flags.JSON {
			return diag.Diagnostics{d}
		}
		list := diag.Diagnostics{d}
		c.Streams.Diagnostics(list)
		doc := views.ResultDocument{
			Result: runlog.ResultFailed, Runs: []views.RunDocument{}, Plan: c.toShow(p.views), Error: views.FirstError(list), Diagnostics: list, ExecutionRole: c.role,
			Allowed: c.allowed(p.views), Simulated: c.Streams.Simulated,
		}
		if err := views.WriteJSON(c.Streams.Out, doc); err != nil {
			return err
		}
		return exitError{ExitFailed}
	}
	c.showLosses(p.views)
	yes, err := c.ask(ctx, question, p)
	if err != nil {
		return err
	}
	if !yes {
		return diag.Errorf("nothing was "+done, "the plan was not approved").WithCode("not_approved")
	}
	return nil
}

// planned is the result of a plan run.
type planned struct {
	runID    string
	views    []plan.StackView
	warnings diag.Diagnostics
}

// plan computes a command's plan and prints its warnings. It returns the plan's errors without printing them, and then only
// the ID of the run.
func (c *change) plan(ctx context.Context) (p planned, err error) {
	err = resume.Repeat(ctx, c.plane, func() (err error) {
		p, err = c.planOnce(ctx)
		return err
	})
	return p, err
}

func (c *change) planOnce(ctx context.Context) (planned, error) {
	c.Streams.Working("Planning " + subject(c.stacks))
	runID, err := c.plane.Submit(ctx, c.asm, c.stacks, run.Submission{
		Command: runlog.CommandPlan, Of: c.command, Options: c.options.Options, Parameters: c.parameters, Caller: caller(c.Getenv), Transient: !c.saved,
		Executed: c.executed, ReadOnly: !c.executed,
		Watch: c.flags.keepsStateful == "watch", Hotswap: c.flags.keepsStateful == "--hotswap", Consented: c.consented,
	})
	if err != nil {
		return planned{}, err
	}
	if c.command == runlog.CommandRollback && c.options.WaitForLock > 0 {
		c.awaitLock(ctx, runID)
	}
	header, err := c.plane.Wait(ctx, runID)
	if err != nil {
		return planned{}, err
	}
	c.showDriftOf(ctx, runID)
	if header.Result != runlog.ResultSucceeded {
		c.requests.Save(runID)
		return planned{runID: runID}, planFailureReason(header, c.stacks, c.parameters, c.selector.Home)
	}
	list, err := c.plane.PlanViews(ctx, runID)
	found := c.showPlanWarnings(header, list)
	if err != nil {
		return planned{}, fmt.Errorf("reading the plan of run %s: %w", runID, err)
	}
	if list == nil {
		list = []plan.StackView{}
	}
	if c.reports.wanted {
		c.reports.Plans = list
	}
	return planned{runID: runID, views: list, warnings: found}, nil
}

// showPlanWarnings returns the warnings of a run that has computed its plans, and prints those that the printed plans won't show.
func (c *change) showPlanWarnings(h runlog.Header, plans []plan.StackView) diag.Diagnostics {
	c.Streams.Names.AddPlans(plans) // A warning may name a resource that has left the app.
	for _, v := range plans {
		c.Streams.Names.AddTemplate(v, templateOf(c.stacks, plan.StackOf(v)))
	}
	if c.printsPlan && !c.Streams.Verbose {
		c.shown = planview.ShownBy(plans)
	}
	all := onlyWarnings(planDiagnostics(runlog.Header{Diagnostics: h.Diagnostics}))
	// The moves count as unseen, because a failed deploy has to say that they stay.
	c.planWarnings = slices.DeleteFunc(slices.Clone(all), func(d diag.Diagnostic) bool { return d.Code == codes.ResourcesMoved && c.shown.Has(d) })
	found := withValues(all, c.stacks, c.parameters, c.selector.Home)
	c.Streams.WarningsBeside(c.shown, slices.DeleteFunc(slices.Clone(found), func(d diag.Diagnostic) bool { return d.Code == codes.NothingToRollBack }))
	return found
}

// planFailureReason returns the reason why a run failed to produce a plan.
func planFailureReason(h runlog.Header, stacks []*assembly.Stack, parameters map[string]map[string]string, home locate.Home) diag.Diagnostics {
	found := withValues(planDiagnostics(h), stacks, parameters, home)
	if !found.HasErrors() {
		found = append(found, diag.Diagnostic{
			Severity: diag.Error, Code: "plan_failed", Summary: "the plan could not be computed",
			Detail: "run " + h.RunID + " ended as " + string(h.Result),
		})
	}
	return found
}

// planDiagnostics returns the errors and warnings of a run that only computed a plan, without duplicates. Unlike a deploy, such a run
// starts no separate run for each stack, so its own header has all the diagnostics.
func planDiagnostics(h runlog.Header) diag.Diagnostics {
	var list diag.Diagnostics
	seen := map[diag.Key]bool{}
	for _, d := range headerDiagnostics(h) {
		if !seen[d.Key()] {
			seen[d.Key()] = true
			list = append(list, d)
		}
	}
	return list
}

// headerDiagnostics returns the errors and warnings in a run's header (its status record). If the run failed but that list has no error,
// the function adds the reason for the failure to the list.
func headerDiagnostics(h runlog.Header) diag.Diagnostics {
	list := h.Diagnostics.InStack(h.Stack.Name)
	explained := list.HasErrors() || h.Failure.HasCode(codes.Superseded) || h.Failure.HasCode(codes.NotInForce) || h.Failure.HasCode(codes.NotRestored)
	if !explained && h.Failure != nil && h.Failure.Summary != "" {
		f := h.Failure
		d := diag.Diagnostic{Severity: diag.Error, Code: f.Code, Summary: f.Summary, Detail: f.Detail, LogicalID: f.LogicalID, Stack: h.Stack.Name}
		d.Advised = f.Advised
		if h.Result == runlog.ResultPartial {
			d.Severity = diag.Warning // A partial result means that the run finished but skipped something, so this is only a warning.
		}
		list = append(list, d)
	}
	return list
}

// inAccount fills in the AWS account ID of each error or warning in list that does not have one yet.
func inAccount(list diag.Diagnostics, account string) diag.Diagnostics {
	for i, d := range list {
		list[i].Account = cmp.Or(d.Account, account)
	}
	return list
}

// expectation counts the planned operations of each stack, so that the progress display knows how many to expect.
func expectation(list []plan.StackView) views.Expectation {
	e := views.Expectation{}
	names := plan.StackSet(list)
	for _, v := range list {
		for _, c := range v.Changes {
			if c.Action != diff.ActionNone || c.RecordOnly {
				e[names.Key(plan.StackOf(v))]++
			}
		}
	}
	return e
}

// caller returns "user@host", which identifies the user in locks and in the run log.
func caller(getenv func(string) string) string {
	name := getenv("USER")
	if u, err := user.Current(); err == nil && u.Username != "" {
		name = u.Username
	}
	name = cmp.Or(name, "unknown")
	host, err := os.Hostname()
	if err != nil {
		host = "unknown"
	}
	return name + "@" + host
}

// eventFile is where --json-into writes.
type eventFile struct {
	file *os.File
	view *views.NDJSON
}

func openEvents(path string) (*eventFile, error) {
	if path == "" {
		return &eventFile{}, nil
	}
	file, err := os.Create(path)
	if err != nil {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "file_not_written", Summary: "the event file can't be written", Detail: err.Error(),
			Next: "Give --json-into a path that can be written.",
		}}
	}
	return &eventFile{file: file, view: views.NewNDJSON(file)}, nil
}

// close closes the file, and also returns any earlier write error.
func (e *eventFile) close() error {
	if e.file == nil {
		return nil
	}
	err := errors.Join(e.view.Err(), e.file.Close())
	e.file = nil
	if err != nil {
		return fmt.Errorf("writing the event file: %w", err)
	}
	return nil
}
