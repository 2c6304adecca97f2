package command

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// This file decides whether a command that has found no control plane may ask for a mode. open_question.go asks.

// These are the reasons why no control plane was found. A denial or a network error is none of them, because a control plane may exist.
var (
	errPlaneAbsent   = errors.New("AWS has confirmed that there is no control plane")
	errNoCredentials = errors.New("there are no AWS credentials")
	errNoRegion      = errors.New("no AWS region is configured")
)

// planeNotFound is the error of a search for the control plane that has ended for one of these reasons.
type planeNotFound struct {
	cause error
	list  diag.Diagnostics
}

func (e planeNotFound) Error() string   { return e.list.Error() }
func (e planeNotFound) Unwrap() []error { return []error{e.list, e.cause} }

// modeNeeded is the error of a command that could not connect, and that would work with --local or --direct. A command that looks for the
// control plane in another way, such as doctor, is about the control plane itself.
type modeNeeded struct{ planeNotFound }

func markIfModeNeeded(err error) error {
	if notFound, ok := errors.AsType[planeNotFound](err); ok {
		return modeNeeded{notFound}
	}
	return err
}

// namesMode reports whether a flag or its environment variable says where a command runs.
func namesMode(cmd *cobra.Command, getenv func(string) string) bool {
	return slices.ContainsFunc([]string{"local", "direct", "plane", "plane-region"}, func(name string) bool {
		return cmd.Flags().Changed(name) || getenv("SLIPWAY_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_"))) != ""
	})
}

// mayAskForMode reports whether the command has failed for lack of a mode, and the user can be asked for one.
func (inv *invocation) mayAskForMode(err error) bool {
	return inv.modeUnset && inv.mayAsk && errors.As(err, new(modeNeeded))
}

// missingApp returns the error of a command that needs an app and has none. No mode would help such a command.
func missingApp(cmd *cobra.Command) error {
	needsApp := slices.Contains([]string{"deploy", "watch", "diff", "plan", "rehearse"}, commandName(cmd))
	if !needsApp || cmd.Flags().Changed("plan") {
		return nil
	}
	app, _ := cmd.Flags().GetString("app")
	_, err := synth.AssemblyDir(synth.Options{App: app})
	return err
}

// needsMode is for a command that goes on after errors, as watch does. It returns the error that makes the command ask for a mode, and nil
// for any other outcome.
func (inv *invocation) needsMode(ctx context.Context) error {
	if !inv.modeUnset || !inv.mayAsk {
		return nil
	}
	b, err := inv.connect(ctx)
	if err == nil {
		b.close(&err)
	}
	if inv.mayAskForMode(err) {
		return err
	}
	return nil
}

// namesPipe reports whether a command line names a pipe, as <(…) does. Such a command can't start again, because it may have read the pipe.
func namesPipe(args []string) bool {
	return slices.ContainsFunc(args, func(arg string) bool {
		if _, value, ok := strings.Cut(arg, "="); ok {
			arg = value
		}
		info, err := os.Stat(arg)
		return err == nil && info.Mode()&fs.ModeNamedPipe != 0
	})
}
