package command

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/cli/views/pipeline"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// reportPlans lists the commands that can write a CI report about a plan. reportRuns lists the commands that can write a CI report about a
// run.
var (
	reportPlans = []string{"plan", "diff", "deploy", "watch", "destroy", "revert", "rollback"}
	reportRuns  = []string{"deploy", "watch", "destroy", "revert", "rollback", "runs watch"}
)

// reports describe a command's result for a CI pipeline. They are written when the command ends, even if it fails.
type reports struct {
	pipeline.Report
	junit, trace, gitlab, markdown string
	markdownValues                 bool

	// wanted is true if the user asked for a CI report, such as a JUnit file, and its destination has been prepared.
	wanted    bool
	files     map[string]*os.File
	collector *pipeline.Collector
	// runner is the stream from which GitHub Actions reads workflow commands. It is nil outside GitHub Actions.
	runner io.Writer
	pipelineSettings
}

// pipelineSettings describe the CI job that runs the command. They come from environment variables.
type pipelineSettings struct {
	github, annotate bool
	summary, headers string
	checkout         fs.FS
	tracing          pipeline.Tracing
}

func readPipelineSettings(getenv func(string) string) pipelineSettings {
	return pipelineSettings{
		github: getenv("GITHUB_ACTIONS") == "true", annotate: !slices.Contains([]string{"0", "false"}, getenv("SLIPWAY_GITHUB")),
		summary:  getenv("GITHUB_STEP_SUMMARY"),
		headers:  cmp.Or(getenv("OTEL_EXPORTER_OTLP_TRACES_HEADERS"), getenv("OTEL_EXPORTER_OTLP_HEADERS")),
		checkout: os.DirFS(cmp.Or(getenv("GITHUB_WORKSPACE"), getenv("CI_PROJECT_DIR"), ".")),
		tracing:  pipeline.Tracing{Service: getenv("OTEL_SERVICE_NAME"), Parent: getenv("TRACEPARENT")},
	}
}

// addReportFlags adds the report flags to the commands, and prepares the reports before each command runs.
func addReportFlags(root *cobra.Command, inv *invocation) {
	r := &inv.reports
	reporting := map[*cobra.Command]bool{}
	r.pipelineSettings = readPipelineSettings(inv.Getenv)
	give := func(commands []string, flags func(*pflag.FlagSet)) {
		for _, name := range commands {
			cmd, _, _ := root.Find(strings.Fields(name))
			grouped(cmd.Flags(), groupOutput, flags)
			reporting[cmd] = true
		}
	}
	give(reportPlans, func(fs *pflag.FlagSet) {
		fs.StringVar(&r.gitlab, "gitlab-report", "", "write the plan's counts into `FILE`, for GitLab's reports:terraform")
	})
	give([]string{"diff", "deploy", "destroy"}, func(fs *pflag.FlagSet) {
		fs.StringVar(&r.markdown, "markdown", "", "write a comment for a pull request into `FILE`")
		fs.BoolVar(&r.markdownValues, "markdown-values", false, "include property values in --markdown; secrets are redacted")
	})
	give(reportRuns, func(fs *pflag.FlagSet) {
		fs.StringVar(&r.junit, "junit", "", "write the result into `FILE` as JUnit XML")
		fs.StringVar(&r.trace, "trace", "", "send the run's OpenTelemetry trace to `TARGET`: a file, or a collector's URL for OTLP/HTTP (env OTEL_EXPORTER_OTLP_HEADERS, OTEL_SERVICE_NAME, TRACEPARENT)")
	})
	rest := root.PersistentPreRunE
	root.PersistentPreRunE = func(cmd *cobra.Command, args []string) error {
		if r.github {
			r.guardLog(cmd, inv.Streams)
		}
		if reporting[cmd] {
			if err := r.prepare(cmd, inv.Streams); err != nil {
				return err
			}
		}
		return rest(cmd, args)
	}
}

// guardLog filters the command's output, so that GitHub Actions can't mistake a resource name or an error message for a workflow command
// such as "::error::".
func (r *reports) guardLog(cmd *cobra.Command, streams *views.Streams) {
	if r.annotate {
		r.runner = streams.Err.Writer
	}
	streams.Filter(pipeline.NoCommands)
	switch {
	case wantsJSON(cmd):
		streams.Out.Writer = pipeline.NoCommandsInJSON(streams.Out.Writer)
	case slices.Contains(logFilteredCommands, commandName(cmd)) && !printsEnvFile(cmd):
		streams.Out.Writer = pipeline.NoCommands(streams.Out.Writer)
	}
}

// logFilteredCommands lists the commands whose standard output is filtered, so that GitHub Actions finds no workflow commands in it. These
// commands print text for people, which may quote templates, commits or AWS. Other commands may print the content of a file, which must
// not be altered.
var logFilteredCommands = slices.Concat(reportPlans, reportRuns, []string{
	"rehearse", "show", "outputs", "logs", "invoke", "events", "runs show", "state show", "diagnose", "drift",
	"runs approve", "runs reject", "rollout run", "rollout retry", "rollout revert", "rollout list", "state list",
})

// prepare checks that each CI report, such as a JUnit file, can be written before the command changes anything. It truncates the files, so
// that no report of an earlier command remains.
func (r *reports) prepare(cmd *cobra.Command, streams *views.Streams) (err error) {
	detach, _ := cmd.Flags().GetBool("detach")
	if detach && r.junit+r.trace != "" {
		return usage("--junit and --trace can't be written if the command returns before the run ends",
			"Leave out --detach, or give them to ", diag.Slipway("runs watch", "RUN"), ".")
	}
	if r.markdownValues && r.markdown == "" {
		return usage("--markdown-values needs --markdown", "Name the file with --markdown FILE.")
	}
	if watch, _ := cmd.Flags().GetBool("watch"); watch || cmd.CommandPath() == "slipway watch" {
		if r.markdown != "" {
			return usage("--markdown describes a single run", "Leave out --watch.")
		}
		if r.junit+r.trace+r.gitlab != "" {
			return usage("--junit, --trace and --gitlab-report describe a single run", "Leave out --watch.")
		}
		return nil
	}
	if strings.Contains(r.trace, "://") {
		if r.collector, err = pipeline.NewCollector(r.trace, r.headers); err != nil {
			return usage("the collector of --trace can't be used: "+err.Error(), "Name a file, or a URL such as http://localhost:4318.")
		}
		r.trace = ""
	}
	r.files = map[string]*os.File{}
	for _, path := range []string{r.junit, r.trace, r.gitlab, r.markdown} {
		if path == "" {
			continue
		}
		if r.files[path] != nil {
			return usage("two reports can't both be "+path, "Use a separate file for each.")
		}
		if err = os.MkdirAll(filepath.Dir(path), 0o755); err == nil {
			r.files[path], err = os.Create(path)
		}
		if err != nil {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: "file_not_written", Summary: "the report " + path + " can't be written", Detail: err.Error(),
				Next: "Name a path that can be written.",
			}}
		}
	}
	r.Command, r.tracing.Version, streams.Told = cmd.CommandPath(), releaseName(), r.Problem
	r.Names = &streams.Names
	r.wanted = len(r.files) > 0 || r.collector != nil || r.runner != nil
	return nil
}

// write writes the reports, and returns the command's exit code. The command fails if a requested file can't be written. It does not fail
// if the trace collector is unreachable, or if the automatic job summary can't be written.
func (r *reports) write(ctx context.Context, streams *views.Streams, code int) int {
	if !r.wanted {
		return code
	}
	tell := func(severity diag.Severity, what string, err error, next ...any) {
		if err != nil {
			streams.Diagnostics(diag.Diagnostics{{Severity: severity, Code: "report_not_written", Summary: what, Detail: err.Error()}}.WithNext(next...))
		}
	}
	for path, file := range r.files {
		if err := errors.Join(r.writeFile(path, file), file.Close()); err != nil {
			tell(diag.Error, "the report "+path+" could not be written", err)
			code = cmp.Or(code, ExitFailed)
		}
	}
	if r.collector != nil && r.Run.RunID != "" {
		err := r.collector.Send(context.WithoutCancel(ctx), r.Trace(r.tracing))
		tell(diag.Warning, "the trace could not be sent", err, diag.Slipway("runs watch", r.Run.RunID).Option("--trace", "URL"), " sends it again.")
	}
	if r.runner != nil {
		r.Annotations(r.runner, r.checkout)
		tell(diag.Warning, "the job's summary could not be written", r.appendSummary())
	}
	return code
}

func (r *reports) writeFile(path string, file io.Writer) (err error) {
	switch {
	case path == r.junit:
		err = r.JUnit(file, r.checkout)
	case path == r.markdown:
		_, err = io.WriteString(file, r.Comment(r.markdownValues))
	case path == r.trace:
		_, err = file.Write(r.Trace(r.tracing))
	// The only remaining file is the report for GitLab, which counts the planned changes. Without a plan it stays empty, because counts of
	// zero would wrongly suggest that nothing changes.
	case r.Plans != nil:
		err = views.WriteJSON(file, r.GitLab())
	}
	return err
}

// appendSummary appends to the job summary, which other commands of the same step may have written to.
func (r *reports) appendSummary() error {
	if r.summary == "" {
		return nil
	}
	file, err := os.OpenFile(r.summary, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err == nil {
		_, err = file.WriteString(r.Summary(pipeline.SummaryLimit - int(info.Size())))
	}
	return errors.Join(err, file.Close())
}
