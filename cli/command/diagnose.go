package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/internal/suggest"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func newDiagnose(inv *invocation) *cobra.Command {
	var share string
	cmd := &cobra.Command{
		Use:   "diagnose [RUN|ROLLOUT]",
		Short: "Explain why a run failed, and what to do",
		Long: `Diagnose shows the root cause of a failed run: the construct, the line of the app that creates it, the error from AWS,
the last requests, and the next command to run. For every operation of the run, use "slipway runs show" or "slipway events".
With your own credentials, it also fetches the log of a failed handler, the reason and log of a stopped ECS task, and
the decoded message of an EC2 authorization failure. Diagnose changes nothing, and exits with 0 whatever it finds.

RUN is a run ID, a prefix or suffix of one, a stack, or the name or ARN of a Step Functions execution. The default is
your latest deploy, destroy, rollback or failed run, or somebody else's if you have none.

` + subjectHelp + `
For a rollout, diagnose explains the first of its runs that failed. "latest" is the newest run or rollout.

Source lines come from the CDK. It records them for TypeScript and JavaScript (older versions need CDK_DEBUG=true),
and for Python (set JSII_HOST_STACK_TRACES=1 if a script of yours starts Python). It records none for Go.`,
		Example: `  slipway diagnose --local
  slipway diagnose guestbook-web --json --local
  slipway diagnose --share report.json --direct`,
		Args:              optionalRun,
		ValidArgsFunction: completeRuns(inv),
		RunE:              func(cmd *cobra.Command, args []string) error { return runDiagnose(cmd.Context(), inv, args, share) },
	}
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) {
		fs.StringVar(&share, "share", "", "save a bug report in `FILE`, without account IDs, names or values")
	})
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

func runDiagnose(ctx context.Context, inv *invocation, args []string, share string) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	id, err := subjectToDiagnose(ctx, b, args)
	if err != nil {
		return err
	}
	c := timeline.New(id)
	if err := c.Refresh(ctx, b.plane.Log()); err != nil {
		return err
	}
	if err := c.FindAbandoned(ctx, b.plane.Capabilities().Dead); err != nil {
		return err
	}
	reader := b.diagnosisReader(b.pauseForLogs())
	report := reader.Diagnose(c)
	reader.AddEvidence(ctx, report.Causes)
	if len(args) == 0 && len(report.Causes) == 0 {
		describeDefaultRun(inv, c)
	}
	if share != "" {
		if err := saveJSON(share, diagnosis.NewBugReport(releaseName(), modeName(b.global), c, report)); err != nil {
			return diag.Errorf("the report can't be saved", err.Error()).WithCode("file_not_written")
		}
		defer inv.Streams.Notice("Saved %s, which has no account IDs, names or values.", share)
	}
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, report)
	}
	inv.Streams.Diagnosis(report)
	return nil
}

// describeDefaultRun says which run diagnose has chosen, because a run without a failure is probably not the one that the user means.
func describeDefaultRun(inv *invocation, c *timeline.Timeline) {
	var stacks []string
	for _, r := range c.Runs {
		if r.Stack.Name != "" {
			stacks = append(stacks, state.OutermostStack(r.Stack.Name))
		}
	}
	if len(stacks) > 0 {
		inv.Streams.Notice("This is the latest stored run, of %s. Name a stack or a run for another one.", locate.Abridged(collections.SortUnique(stacks)))
	}
	if inv.global.Direct {
		inv.Streams.Notice("With --direct, a plan that was refused is not stored. Its error says all that is known about it.")
	}
}

// modeName returns the mode as a bug report names it.
func modeName(g *GlobalFlags) string {
	switch {
	case g.Local:
		return "local"
	case g.Direct:
		return "direct"
	}
	return "control-plane"
}

func optionalRun(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return oneArgument("a RUN")(cmd, args)
}

// diagnosisReader returns the user's settings that a diagnosis needs, such as the AWS profile and flags like --local or --direct. The
// diagnosis repeats these flags in the commands that it suggests. pause is nil for the console, whose page asks again by itself.
func (b *backend) diagnosisReader(pause diagnosis.Pause) diagnosis.Reader {
	r := diagnosis.Reader{Profile: b.global.Profile, Simulated: b.global.Local, Checkout: os.DirFS(".")}
	r.WithRequest = b.requests.CompleteCommand
	if b.evidence != nil {
		r.Fetch = b.evidence(*b.global, pause).Remembering(b.Clock)
	}
	b.cmd.Flags().Visit(func(f *pflag.Flag) {
		switch {
		case !slices.Contains(f.Annotations[flagGroup], groupMode):
		case f.Value.Type() == "bool" && f.Value.String() == "true":
			r.Flags = append(r.Flags, "--"+f.Name)
		default:
			for _, value := range suggest.FlagValues(f) {
				r.Flags = append(r.Flags, "--"+f.Name+"="+value)
			}
		}
	})
	return r
}

// pauseForLogs waits for the log of a handler that has just failed, and says so.
func (b *backend) pauseForLogs() diagnosis.Pause {
	return diagnosis.PauseForLogs(b.Clock, func() {
		b.Streams.Notice("Waiting up to %.0f seconds for the handler's log to reach CloudWatch Logs.", diagnosis.LogDelay.Seconds())
	})
}

// subjectToDiagnose resolves the optional argument of the diagnose command to a run ID.
func subjectToDiagnose(ctx context.Context, b *backend, args []string) (string, error) {
	if len(args) == 0 {
		return b.selector.Scope.LatestToDiagnose(ctx, b.plane.Log(), b.plane.Capabilities().Principal, caller(b.Getenv))
	}

	s, err := b.findSubject(ctx, args[0], latestToDiagnose.find)
	if err != nil {
		return "", err
	}
	if s.rollout != nil {
		return failedRunOf(ctx, b, s.rollout)
	}
	return runToDiagnose(ctx, b, s.run)
}

// failedRunOf returns the first run of a rollout that failed, because the later ones only revert it. If none has failed, it returns the
// last run.
func failedRunOf(ctx context.Context, b *backend, r *views.RolloutDocument) (string, error) {
	next := diag.Say(diag.Slipway("runs show", r.ID), " shows the rollout's status, and the cause if it has failed.")

	var last string
	for _, id := range runsOfRollout(r) {
		h, err := b.plane.Log().Header(ctx, id)
		if errors.Is(err, runlog.ErrNotFound) { // The run has expired, or is not created yet.
			continue
		}
		if err != nil {
			return "", fmt.Errorf("reading the header of run %s: %w", id, err)
		}
		if h.Result == runlog.ResultFailed && !h.Cancelled() {
			return id, nil
		}
		last = id
	}

	if last == "" {
		return "", refusal("run_not_found", "rollout "+r.ID+" has no run to diagnose", next)
	}
	b.Streams.Notice("No run of rollout %s has an error, so this is its last run. %s", r.ID, next)
	return last, nil
}

// runsOfRollout returns the IDs of the runs that a rollout has started, oldest first.
func runsOfRollout(r *views.RolloutDocument) (ids []string) {
	for _, e := range r.Events {
		if e.Type == eventlog.RunStarted {
			ids = append(ids, e.Run)
		}
	}
	return ids
}

// runToDiagnose resolves the argument of the diagnose or console command to a run ID.
func runToDiagnose(ctx context.Context, b *backend, word string) (string, error) {
	return byRunOrStack(ctx, b, word, func(s locate.Scope, word string) (string, error) {
		return s.RunToDiagnose(ctx, b.plane, locate.WithUnbegun(b.plane, b.plane.Log()), word)
	})
}

// showEvidence fetches and prints the AWS logs that explain a run's errors. The logs go only to standard error, and never into a CI report.
func (pr *progress) showEvidence(ctx context.Context, root runlog.Header, failures []runlog.Event) {
	denied := func(e runlog.Event) bool { return e.Error != nil && diagnosis.Denied(*e.Error) }
	if i := slices.IndexFunc(failures, denied); i >= 0 && root.Command == runlog.CommandDeploy {
		command := diag.Slipway("rehearse").On(audit.Stacks(root.Audit)...)
		if failures[i].Stack != "" {
			command = diag.Slipway("rehearse").On(addrs.Outermost(runlog.StackOf(failures[i])))
		}
		defer pr.Streams.Notice("To find all missing permissions at once, run %s.", command)
	}
	promising := func(e runlog.Event) bool { return e.Error != nil && diagnosis.HasLead(*e.Error) }
	if pr.evidence == nil || pr.global.Local || root.Result != runlog.ResultPartial && !slices.ContainsFunc(failures, promising) {
		return
	}
	events := timeline.New(root.RunID)
	if events.Refresh(ctx, pr.plane.Log()) != nil {
		// Ignore the failure to read the run's events. The run's errors have already been shown, and the command's last line suggests
		// `slipway diagnose`.
		return
	}
	reader := diagnosis.Reader{Profile: pr.global.Profile, Fetch: pr.evidence(*pr.global, pr.pauseForLogs())}
	causes, withheld := diagnosis.WithoutSecretLogs(events, reader.Diagnose(events).Causes)
	reader.AddEvidence(ctx, causes)
	pr.Streams.Evidence(causes)
	if withheld {
		pr.Streams.Notice("The log of a handler that has received a secret is not printed. To read it, run %s.", diag.Slipway("diagnose", root.RunID))
	}
}
