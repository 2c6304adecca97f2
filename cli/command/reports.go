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

	"github.com/slipway-cdk/slipway/cli/internal/pipeline"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// The commands that have a plan to report, and those that have a run.
var (
	reportPlans = []string{"plan", "diff", "deploy", "watch", "destroy", "rollback"}
	reportRuns  = []string{"deploy", "watch", "destroy", "rollback", "runs watch"}
)

// reports tell a pipeline what a command has done. They are written when it has ended, however it has.
type reports struct {
	pipeline.Report
	junit, trace, gitlab, markdown string
	markdownValues                 bool

	// wanted: somebody gets a report, and all is ready for it.
	wanted    bool
	files     map[string]*os.File
	collector *pipeline.Collector
	// runner is where GitHub Actions reads commands; nil anywhere else.
	runner io.Writer
	pipelineSettings
}

// pipelineSettings are what the environment says of the job that a command runs in.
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

// takeReports gives the commands their flags for reports, and has those prepared before a command begins.
func takeReports(root *cobra.Command, env *environment) {
	r := &env.reports
	reporting := map[*cobra.Command]bool{}
	r.pipelineSettings = readPipelineSettings(env.getenv)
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
			r.guardLog(cmd, env.streams)
		}
		if reporting[cmd] {
			if err := r.prepare(cmd, env.streams); err != nil {
				return err
			}
		}
		return rest(cmd, args)
	}
}

// guardLog keeps names and messages from being taken for commands by GitHub's runner.
func (r *reports) guardLog(cmd *cobra.Command, streams *views.Streams) {
	if r.annotate {
		r.runner = streams.Err.Writer
	}
	streams.Filter(pipeline.NoCommands)
	switch {
	case wantsJSON(cmd):
		streams.Out.Writer = pipeline.NoCommandsInJSON(streams.Out.Writer)
	case slices.Contains(quoting, strings.TrimPrefix(cmd.CommandPath(), "slipway ")):
		streams.Out.Writer = pipeline.NoCommands(streams.Out.Writer)
	}
}

// quoting are the commands that quote templates and services for people on standard output. Others may print a file there.
var quoting = slices.Concat(reportPlans, reportRuns, []string{"rehearse", "show", "outputs", "events", "runs show", "state show", "rollout show", "diagnose", "drift"})

// prepare refuses, before anything is touched, a report that could not be written. It empties the files: none is left from before.
func (r *reports) prepare(cmd *cobra.Command, streams *views.Streams) (err error) {
	detach, _ := cmd.Flags().GetBool("detach")
	if detach && r.junit+r.trace != "" {
		return usage("--junit and --trace can't be written if the command returns before the run ends", "Leave out --detach, or give them to `slipway runs watch`.")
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
			return diag.Diagnostics{{Severity: diag.Error, Summary: "the report " + path + " can't be written", Detail: err.Error(), Next: "Name a path that can be written."}}
		}
	}
	r.Command, r.tracing.Version, streams.Told = cmd.CommandPath(), releaseName(), r.Problem
	r.wanted = len(r.files) > 0 || r.collector != nil || r.runner != nil
	return nil
}

// write writes the reports, and returns the command's exit code. A file that was asked for and is not written fails the command;
// a collector that is down, or a summary that nobody has asked for, does not.
func (r *reports) write(ctx context.Context, streams *views.Streams, code int) int {
	if !r.wanted {
		return code
	}
	tell := func(severity diag.Severity, what, next string, err error) {
		if err != nil {
			streams.Diagnostics(diag.Diagnostics{{Severity: severity, Summary: what, Detail: err.Error(), Next: next}})
		}
	}
	for path, file := range r.files {
		if err := errors.Join(r.writeFile(path, file), file.Close()); err != nil {
			tell(diag.Error, "the report "+path+" could not be written", "", err)
			code = cmp.Or(code, exitFailed)
		}
	}
	if r.collector != nil && r.Run.RunID != "" {
		err := r.collector.Send(context.WithoutCancel(ctx), r.Trace(r.tracing))
		tell(diag.Warning, "the trace could not be sent", "`slipway runs watch "+r.Run.RunID+" --trace URL` sends it again.", err)
	}
	if r.runner != nil {
		r.Annotations(r.runner, r.checkout)
		tell(diag.Warning, "the job's summary could not be written", "", r.appendSummary())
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
	case r.Plans != nil: // else it stays empty: zeros would say that nothing changes
		err = views.WriteJSON(file, r.GitLab())
	}
	return err
}

// appendSummary adds to what other commands of the step have written.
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
