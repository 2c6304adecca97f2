package synth

import (
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/tailscale/hujson"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// dontSave is a key that can appear inside the result of a context lookup. It says that the result must not be written to cdk.context.json.
const dontSave = "$dontSaveContext"

// contextFile stores the results of lookups. It belongs in version control.
const contextFile = "cdk.context.json"

// contextFiles holds the app's context, separately for each source. From lowest to highest precedence, the sources are the defaults, the
// user's .cdk.json, cdk.json, cdk.context.json and the command line.
type contextFiles struct {
	// command has the settings of cdk.json for running the app.
	command command
	watch   *watched
	home    map[string]any
	project map[string]any
	// saved is the content of cdk.context.json.
	saved map[string]any
	// session holds the lookup results that are used only for this synthesis, and are not saved in cdk.context.json.
	session     map[string]any
	commandLine map[string]any
	path        string
	// bundled lists the construct paths of the stacks whose assets the app bundles. If it is nil, the app bundles the assets of all stacks.
	bundled []string
}

func readContext(workDir, homeDir string, commandLine map[string]any) (*contextFiles, error) {
	c := &contextFiles{
		path:        filepath.Join(workDir, contextFile),
		session:     map[string]any{},
		commandLine: commandLine,
	}
	var project, home cdkJSON
	if _, err := readOptional(filepath.Join(workDir, "cdk.json"), &project); err != nil {
		return nil, err
	}
	if homeDir != "" {
		if _, err := readOptional(filepath.Join(homeDir, ".cdk.json"), &home); err != nil {
			return nil, err
		}
	}
	if _, err := readOptional(c.path, &c.saved); err != nil {
		return nil, err
	}
	c.command = project.command
	c.watch = project.Watch
	c.project = project.Context
	c.home = home.Context
	return c, nil
}

// ProjectContext returns the context from cdk.json, cdk.context.json and the user's .cdk.json, for commands that need it before the app
// runs. An empty workDir is the current directory.
func ProjectContext(workDir, homeDir string) (map[string]any, error) {
	c, err := readContext(workDir, homeDir, nil)
	if err != nil {
		return nil, err
	}
	return c.merged(), nil
}

// conflictingKeys returns the sorted keys that have different values in cdk.json and cdk.context.json. Slipway prefers cdk.context.json, and
// the CDK CLI prefers cdk.json.
func (c *contextFiles) conflictingKeys() []string {
	var names []string
	for name, saved := range c.saved {
		if stated, both := c.project[name]; both && !reflect.DeepEqual(stated, saved) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// merged is the context that the app gets.
func (c *contextFiles) merged() map[string]any {
	out := map[string]any{
		"aws:cdk:enable-path-metadata":  c.command.PathMetadata != false,
		"aws:cdk:enable-asset-metadata": true,
		"aws:cdk:version-reporting":     c.command.VersionReporting != false,
		"aws:cdk:bundling-stacks":       []any{"**"},
	}
	if c.bundled != nil {
		out["aws:cdk:bundling-stacks"] = c.bundled
	}
	for _, source := range []map[string]any{c.home, c.project, c.saved, c.session, c.commandLine} {
		maps.Copy(out, source)
	}
	return out
}

// add adds the results of lookups to the context, and saves those that are not marked with dontSave, unless saves is false.
func (c *contextFiles) add(found map[string]any, saves bool) error {
	save := map[string]any{}
	for k, v := range found {
		if passing, ok := v.(lookup.ForThisRun); ok {
			c.session[k] = passing.Value
			continue
		}
		if m, ok := v.(map[string]any); !saves || (ok && m[dontSave] == true) {
			c.session[k] = v
			continue
		}
		if c.saved == nil {
			c.saved = map[string]any{}
		}
		c.saved[k] = v
		save[k] = v
	}
	if len(save) == 0 {
		return nil
	}
	return saveContext(c.path, save)
}

// ParseContext converts "key=value" arguments to context. Values are strings, as in the CDK CLI. The last entry for a key wins.
func ParseContext(pairs []string) (map[string]any, error) {
	out := map[string]any{}
	for _, p := range pairs {
		k, v, ok := strings.Cut(p, "=")
		if !ok || k == "" {
			return nil, diag.Diagnostics{{
				Severity: diag.Error,
				Code:     "invalid_usage",
				Summary:  fmt.Sprintf("the context %q is not of the form key=value", p),
				Next:     "Write -c key=value.",
			}}
		}
		if strings.HasPrefix(k, "aws:") {
			return nil, diag.Diagnostics{{
				Severity: diag.Error,
				Code:     "invalid_usage",
				Summary:  fmt.Sprintf("the context key %q is reserved", k),
				Detail:   "keys that start with aws: belong to the CDK",
			}}
		}
		out[k] = v
	}
	return out, nil
}

// readOptional decodes a JSON file that may have comments. It returns the file's syntax tree, or nil if the file does not exist.
func readOptional(path string, into any) (*hujson.Value, error) {
	b, err := input.File(path, limits.Settings)
	if isMissing(err) {
		return nil, nil
	}
	var written hujson.Value
	if err == nil {
		written, err = input.Parse(b)
	}
	if err == nil {
		plain := written.Clone()
		plain.Standardize()
		err = input.Decode(plain.Pack(), into)
	}
	if err != nil {
		return nil, badFile(path, err.Error())
	}
	return &written, nil
}

func badFile(path, why string) error {
	return diag.Diagnostics{{
		Severity: diag.Error,
		Code:     "invalid_setting",
		Summary:  "cannot read " + path,
		Detail:   why,
		Next:     "Correct the file.",
	}}
}
