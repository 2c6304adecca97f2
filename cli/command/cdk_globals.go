package command

import (
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/cdkcli"
	"github.com/slipway-cdk/slipway/cli/internal/suggest"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// cdkGlobals holds the global options of the CDK CLI that have no other flag in Slipway. Package cdkcli translates to these flags.
type cdkGlobals struct {
	// line is the translated command line.
	line         cdkcli.Line
	noLookups    bool
	debugApp     bool
	buildCommand string
	// metadata has the context values that turn the metadata of templates on or off.
	metadata map[string]any
	// proxy is nil unless it is set. An empty address means no proxy.
	proxy    *string
	caBundle string
}

// metadataFlags has the context key that each of these flags sets.
var metadataFlags = map[string]string{
	"path-metadata":     "aws:cdk:enable-path-metadata",
	"asset-metadata":    "aws:cdk:enable-asset-metadata",
	"version-reporting": "aws:cdk:version-reporting",
}

// addCDKGlobalFlags adds the flags for the global options of the CDK CLI.
func addCDKGlobalFlags(root *cobra.Command, inv *invocation) {
	c := &inv.global.cdk
	streams := inv.Streams
	root.Version = releaseName()
	hidden(root.Flags(), func(fs *pflag.FlagSet) { fs.Bool("version", false, "slipway version") })
	noLookups := func(fs *pflag.FlagSet) {
		fs.BoolVar(&c.noLookups, "no-lookups", false, "fail if the app needs context that cdk.context.json lacks")
	}
	hidden(root.PersistentFlags(), func(fs *pflag.FlagSet) {
		noLookups(fs)
		fs.BoolVar(&c.debugApp, "debug-app", false, "run the app with CDK_DEBUG=true")
		fs.StringVar(&c.buildCommand, "build-command", "", "command to run before the app")
		fs.StringVar(&c.caBundle, "ca-bundle-path", "", "file of the certificates to trust")
		fs.Func("proxy", "address of the proxy", func(address string) error {
			c.proxy = &address
			return nil
		})
		switchFunc(fs, "color", "use colours, also without a terminal", func(on bool) {
			streams.Out.Color = on
			streams.Err.Color = on
		})
		for name, key := range metadataFlags {
			switchFunc(fs, name, "set the context value "+key, func(on bool) { c.metadata = merged(c.metadata, map[string]any{key: on}) })
		}
	})
	ci := false
	for _, cmd := range root.Commands() {
		hidden(cmd.Flags(), func(fs *pflag.FlagSet) { fs.BoolVar(&ci, "ci", false, "progress as lines") })
		switch {
		case suggest.TakesApp(cmd):
			grouped(cmd.Flags(), groupApp, noLookups)
		case slices.Contains([]string{"rollback", "diagnose", "logs", "outputs", "invoke", "exec"}, cmd.Name()):
			addAddressFlags(cmd.Flags(), &inv.addressFlags)
		}
	}

	// A list takes only the flags that decide which stacks the app has. It must not take -o, which other tools use for the format.
	ofApp := pflag.NewFlagSet("", pflag.ContinueOnError)
	addAddressFlags(ofApp, &inv.addressFlags)
	for _, name := range []string{"app", "context"} {
		commandAt(root, "runs list").Flags().AddFlag(ofApp.Lookup(name))
	}

	rest := root.PersistentPreRunE
	root.PersistentPreRunE = func(cmd *cobra.Command, args []string) error {
		err := rest(cmd, args)
		streams.Live = streams.Live && !ci
		return err
	}
}

// switchFunc adds a switch that calls set only if it is given.
func switchFunc(fs *pflag.FlagSet, name, usage string, set func(on bool)) {
	fs.BoolFunc(name, usage, func(value string) error {
		on, err := strconv.ParseBool(value)
		if err != nil {
			return errors.New("it must be true or false")
		}
		set(on)
		return nil
	})
}

// applyTo adds the options that concern the app to opts.
func (c cdkGlobals) applyTo(opts *synth.Options, getenv func(string) string) {
	opts.NoLookups = c.noLookups
	opts.Build = c.buildCommand
	opts.Context = merged(opts.Context, c.metadata)
	if c.debugApp {
		opts.Env = append(opts.Env, "CDK_DEBUG=true")
		if getenv("JSII_HOST_STACK_TRACES") == "" {
			opts.Env = append(opts.Env, "JSII_HOST_STACK_TRACES=1")
		}
	}
}

// applyNetwork puts the proxy and the CA bundle into the environment of this process. Every client reads them there, and a detached run,
// a credential process and an image builder inherit them. It must run before the first request, because Go reads the proxy only once.
func (c cdkGlobals) applyNetwork(streams *views.Streams) error {
	if c.proxy != nil {
		u, err := url.Parse(*c.proxy)
		if valid := err == nil && u.Host != "" && slices.Contains([]string{"http", "https", "socks5", "socks5h"}, u.Scheme); !valid && *c.proxy != "" {
			// The address may contain a password, so it is not quoted.
			return refusal("invalid_setting", "the address of the proxy is not valid",
				`Set --proxy, CDK_PROXY or "proxy" in cdk.json to a URL such as http://proxy.example.com:3128.`)
		}
		if err := errors.Join(os.Setenv("HTTPS_PROXY", *c.proxy), os.Setenv("https_proxy", *c.proxy)); err != nil {
			return err
		}
	}
	if c.caBundle == "" {
		return nil
	}
	path, err := filepath.Abs(c.caBundle)
	if err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		// The CDK CLI goes on too, so a shared cdk.json may name a file that only some machines have.
		streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "file_unreadable", Summary: "the CA bundle can't be read, so it is not used", Detail: err.Error(),
			Next: `Correct --ca-bundle-path, CDK_CA_BUNDLE_PATH or "caBundlePath" in cdk.json.`,
		}})
		return nil
	}
	return os.Setenv("AWS_CA_BUNDLE", path)
}
