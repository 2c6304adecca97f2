package synth

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Setting is a value in cdk.json or ~/.cdk.json that can also be given as a flag of the cdk command, such as "profile" for --profile.
type Setting struct {
	// Values holds the flag's value. A repeatable flag can have several values.
	Values []string
	// File is "cdk.json" or "~/.cdk.json".
	File string
}

// Settings are the settings of cdk.json and ~/.cdk.json that are not about running the app.
type Settings struct {
	// Flags holds the configured settings by their keys, such as "profile" and "requireApproval". A boolean or a number is held as text.
	// The value of "mode" comes from context.slipway.mode.
	Flags map[string]Setting
	// Ignored describes each setting that has no effect in Slipway, such as `"roleArn" in cdk.json`.
	Ignored []string
}

var (
	flagSettings = []string{"profile", "region", "tags", "outputsFile", "requireApproval", "allowChange", "progress"}
	// scalarSettings are strings, booleans or numbers, and networkSettings are strings. With a value of another type, they are ignored.
	scalarSettings = []string{
		"rollback", "lookups", "assetMetadata", "debug", "debugApp", "ignoreNoStacks",
		"notices", "toolkitStackName", "assetParallelism", "assetPrebuild", "assetBuildConcurrency",
	}
	networkSettings = []string{"proxy", "caBundlePath"}
	// appSettings lists the keys of cdk.json that are about running the app. The functions Run and Sources read them.
	appSettings = []string{"app", "build", "output", "context", "watch", "pathMetadata", "versionReporting"}
)

// ReadSettings reads cdk.json in workDir and .cdk.json in homeDir. Settings in cdk.json take precedence. An empty workDir means the
// current directory. If homeDir is empty, .cdk.json is not read. The error is a diag.Diagnostics.
func ReadSettings(workDir, homeDir string) (Settings, error) {
	s := Settings{Flags: map[string]Setting{}}
	if homeDir != "" {
		if err := s.read(filepath.Join(homeDir, ".cdk.json"), "~/.cdk.json", []string{"context"}); err != nil {
			return s, err
		}
	}
	return s, s.read(filepath.Join(workDir, "cdk.json"), "cdk.json", appSettings)
}

func (s *Settings) read(path, name string, readElsewhere []string) error {
	var file map[string]json.RawMessage
	if _, err := readOptional(path, &file); err != nil {
		return err
	}
	for _, key := range slices.Sorted(maps.Keys(file)) {
		text, isScalar := scalarValue(file[key])
		switch {
		case key == "context":
			var context struct{ Slipway struct{ Mode string } }
			if json.Unmarshal(file[key], &context) == nil && context.Slipway.Mode != "" { // An invalid context is reported by the code that loads the context.
				s.Flags["mode"] = Setting{Values: []string{context.Slipway.Mode}, File: name}
			}
		case slices.Contains(readElsewhere, key), key == "$schema", strings.HasPrefix(key, "//"):
		case slices.Contains(flagSettings, key):
			values, err := settingValues(key, file[key])
			if err != nil {
				return badFile(path, fmt.Sprintf("%q %v", key, err))
			}
			if len(values) > 0 || key == "allowChange" { // An empty list in cdk.json turns off the values of ~/.cdk.json.
				s.Flags[key] = Setting{Values: values, File: name}
			}
		case slices.Contains(scalarSettings, key) && isScalar, slices.Contains(networkSettings, key) && file[key][0] == '"':
			s.Flags[key] = Setting{Values: []string{text}, File: name}
		default:
			s.Ignored = append(s.Ignored, fmt.Sprintf("%q in %s", key, name))
		}
	}
	return nil
}

func scalarValue(raw json.RawMessage) (text string, ok bool) {
	var value any
	if json.Unmarshal(raw, &value) != nil {
		return "", false
	}
	switch value.(type) {
	case string, bool, float64:
		return fmt.Sprint(value), true
	}
	return "", false
}

func settingValues(key string, raw json.RawMessage) ([]string, error) {
	if key == "tags" {
		return tagValues(raw)
	}
	if key == "allowChange" {
		var values []string
		if json.Unmarshal(raw, &values) != nil {
			return nil, errors.New("must be a list of strings")
		}
		return values, nil
	}

	var text string
	if json.Unmarshal(raw, &text) != nil {
		return nil, errors.New("must be a string")
	}
	if text == "" {
		return nil, nil
	}
	return []string{text}, nil
}

// tagValues returns tags as KEY=VALUE.
func tagValues(raw json.RawMessage) (values []string, err error) {
	invalid := errors.New(`must be a list such as [{"Key": "team", "Value": "shop"}], whose keys are not empty and have no "="`)
	var tags []struct{ Key, Value string }
	if json.Unmarshal(raw, &tags) != nil {
		return nil, invalid
	}
	for _, tag := range tags {
		if tag.Key == "" || strings.Contains(tag.Key, "=") {
			return nil, invalid
		}
		values = append(values, tag.Key+"="+tag.Value)
	}
	return values, nil
}

// FindApp returns the command or directory that Run would use, or "" if no app is configured. The second result is true for the directory
// of an existing assembly. In that case Run starts no command.
func FindApp(opts Options) (app string, ready bool, err error) {
	c, err := readContext(opts.WorkDir, opts.HomeDir, nil)
	if err != nil {
		return "", false, err
	}
	if opts.Env == nil {
		opts.Env = os.Environ()
	}
	s := &session{opts: opts, workDir: opts.WorkDir, env: opts.Env, context: c}
	if s.app = s.namedApp(); strings.TrimSpace(s.app) == "" {
		return "", false, nil
	}
	_, ready = s.existingAssembly()
	return s.app, ready, nil
}

func (s *session) namedApp() string {
	return cmp.Or(s.opts.App, s.env.get("SLIPWAY_APP"), s.env.get("CDKD_APP"), s.env.get("CDK_APP"), string(s.context.command.App))
}

// AssemblyDir returns the absolute path of the directory from which Run would read the assembly.
func AssemblyDir(opts Options) (string, error) {
	s, err := newSession(opts)
	if err != nil {
		return "", err
	}
	if dir, ready := s.existingAssembly(); ready {
		return dir, nil
	}
	return s.outDir, nil
}
