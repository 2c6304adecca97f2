package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"

	"github.com/pkg/browser"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/console"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// consoleDocument is the JSON output of the console command.
type consoleDocument struct {
	// URL is the link to the console. Only one browser can use it.
	URL string `json:"url"`
}

// consoleFlags are the flags of console.
type consoleFlags struct {
	Port    uint16
	Actions bool
	NoOpen  bool
}

func newConsole(inv *invocation) *cobra.Command {
	f := &consoleFlags{}
	cmd := &cobra.Command{
		Use:   "console [RUN]",
		Short: "Browse stacks, runs and rollouts in a web page",
		Long: `Console serves a web page on 127.0.0.1 until you press Ctrl-C. It lists the deployed stacks and what needs attention.
A stack has a page with its resources, outputs, drift and history, a run one with its failures and its timeline, and a
rollout one with its stages. The console reads them with your credentials.
In a terminal, "slipway state list", "slipway runs" and "slipway diagnose" show the same stacks and runs.

The link that it prints works once. After you use it, the command prints the next one. RUN is the run to open first,
in any form that "slipway diagnose" accepts, or the ID of a rollout.`,
		Example: `  slipway console --local

  # Approve rollouts from a laptop, through ssh -L 7070:127.0.0.1:7070
  slipway console --allow-actions --port 7070 --no-open`,
		Args:              optionalRun,
		ValidArgsFunction: completeRuns(inv),
		RunE:              func(cmd *cobra.Command, args []string) error { return runConsole(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.Actions, "allow-actions", false, "allow the page to approve, reject and cancel as you")
		fs.Var((*portValue)(&f.Port), "port", "listen on port `N` (default: a free one)")
		fs.BoolVar(&f.NoOpen, "no-open", false, "don't open a browser (the default without a terminal)")
	})
	jsonFlag(cmd, new(bool), "print the link as one JSON document")
	return cmd
}

func runConsole(ctx context.Context, inv *invocation, f *consoleFlags, args []string) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	var runID string
	if len(args) > 0 && spec.ValidID(args[0]) {
		runID = args[0]
	} else if len(args) > 0 {
		if runID, err = runToDiagnose(ctx, b, args[0]); err != nil {
			return err
		}
	}
	listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", f.Port))
	if err != nil {
		return refusal("port_unavailable", "the console can't be served: "+err.Error(), "Choose another --port, or leave it out to use a free one.")
	}
	defer func() { _ = listener.Close() }() // Serve may have closed the listener already.
	format, err := state.ParseFormat(inv.Getenv(state.FormatVariable))
	if err != nil {
		return err
	}

	server := console.New(b.plane, console.Options{
		Address: listener.Addr().String(), Place: consoleLocation(inv.global), AllowActions: f.Actions,
		Caller: caller(inv.Getenv), Reader: b.diagnosisReader(nil), Complete: inv.mode.Complete, StateFormat: format,
		NextLink: func(link string) { fmt.Fprintln(inv.Streams.Err, "Opened. For another browser:", link) },
	})
	if err := announceConsole(inv, server.Link(runID), !f.NoOpen); err != nil {
		return err
	}
	return server.Serve(ctx, listener)
}

func announceConsole(inv *invocation, link string, open bool) error {
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, consoleDocument{URL: link})
	}
	fmt.Fprintln(inv.Streams.Out, link)
	inv.Streams.Notice("The link works once. Press Ctrl-C to stop the console.")
	// Don't open a browser in an SSH session, because it would open on the remote machine or inside this terminal.
	if open && inv.Streams.Out.Terminal && inv.Getenv("SSH_CONNECTION") == "" {
		browser.Stdout = io.Discard
		browser.Stderr = io.Discard
		go func() { _ = browser.OpenURL(link) }() // If there is no browser, the user can copy the printed link.
	}
	return nil
}

func consoleLocation(g *GlobalFlags) string {
	switch {
	case g.Local:
		return "simulated AWS"
	case g.Direct:
		return "direct"
	}
	return "control plane " + g.Plane
}

// portValue is a uint16 flag whose error message gives the valid range. pflag's own message says only that the value must not be negative.
type portValue uint16

func (p *portValue) String() string { return strconv.Itoa(int(*p)) }
func (*portValue) Type() string     { return "uint16" }

func (p *portValue) Set(text string) error {
	n, err := strconv.ParseUint(text, 0, 16)
	if err != nil {
		return errors.New("it is out of range: a port is a number from 0 to 65535")
	}
	*p = portValue(n)
	return nil
}
