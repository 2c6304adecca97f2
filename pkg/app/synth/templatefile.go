package synth

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// A CloudFormation template can take the place of an app. Synthesis then writes a cloud assembly with one environment-agnostic stack, so
// every mode and command treats it like any other app.

var (
	templateExtensions = []string{".json", ".template", ".yaml", ".yml"}
	validStackName     = lazy.Regexp(`^[A-Za-z][A-Za-z0-9-]{0,127}$`)
	notInStackName     = lazy.Regexp(`[^A-Za-z0-9-]+`)
)

// templateFile returns the path of the template that the app names. A command may end in the name of such a file too, as in
// "node app.js settings.json", so a name with spaces counts only if the file exists.
func (s *session) templateFile() (path string, ok bool) {
	if !slices.Contains(templateExtensions, strings.ToLower(filepath.Ext(s.app))) {
		return "", false
	}
	path = s.path(s.app)
	if info, err := os.Stat(path); err == nil {
		return path, !info.IsDir()
	}
	return path, !strings.ContainsAny(s.app, " \t")
}

// defaultStackName names a stack after its template file. Most projects call that file "template" or "packaged", so their directory names
// the stack.
func defaultStackName(path string) string {
	name := filepath.Base(path)
	for slices.Contains(templateExtensions, strings.ToLower(filepath.Ext(name))) {
		name = strings.TrimSuffix(name, filepath.Ext(name))
	}
	if slices.Contains([]string{"template", "packaged"}, strings.ToLower(name)) {
		name = filepath.Base(filepath.Dir(path))
	}
	return strings.Trim(notInStackName().ReplaceAllString(name, "-"), "-")
}

// assemble writes the cloud assembly of a template file, and reads it.
func (s *session) assemble(ctx context.Context, path string) (*assembly.Assembly, error) {
	source, err := os.Stat(path)
	if isMissing(err) {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "app_not_found", Summary: "the template is missing", Detail: path + " does not exist",
			Next: "Check the path in --app.",
		}}
	}
	body, err := input.Until(ctx, func() ([]byte, error) { return new(assembly.Assembly).ReadTemplate(path) })
	if err != nil {
		return nil, err
	}
	name := cmp.Or(s.opts.StackName, defaultStackName(path))
	switch {
	case !validStackName().MatchString(name):
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_stack_name", Summary: fmt.Sprintf("%q is not a valid name for the stack of %s", name, s.app),
			Next: "Give the command the stack's name: a letter, then letters, digits and hyphens.",
		}}
	case template.IsEmpty(body): // A deploy would destroy the stack.
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: codes.NoResources, Summary: s.app + " has no Resources",
		}}.WithNext("Add a resource. To see what removing the stack would delete, run ",
			diag.Slipway("destroy").On(addrs.StackRef{Name: name}).Flags("--from-state", "--dry-run"), ".")
	case s.opts.StackName == "" && s.opts.Notice != nil:
		s.opts.Notice("The stack of " + s.app + " is named " + name + ". To choose another name, pass it as the STACK.")
	}
	if err := localPaths(s.app, body).InStack(name).Err(); err != nil {
		return nil, err
	}
	file := name + ".template.json"
	manifest, err := jsonvalue.Encode(map[string]any{"version": templateManifestVersion, "artifacts": map[string]any{name: map[string]any{
		"type": "aws:cloudformation:stack", "properties": map[string]any{"templateFile": file},
	}}}, "  ")
	if err = errors.Join(err, os.MkdirAll(s.outDir, 0o777)); err == nil && !os.SameFile(source, fingerprint(filepath.Join(s.outDir, file))) {
		err = os.WriteFile(filepath.Join(s.outDir, file), body, 0o666)
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(s.outDir, assembly.ManifestFile), manifest, 0o666)
	}
	if err == nil {
		err = os.RemoveAll(filepath.Join(s.outDir, validationReport)) // It is about another app.
	}
	if err != nil {
		return nil, fmt.Errorf("writing the cloud assembly of %s: %w", s.app, err)
	}
	if err := s.copyMoves(); err != nil {
		return nil, err
	}

	asm, err := readAssembly(ctx, s.outDir, assembly.Read)
	if problems, ok := errors.AsType[diag.Diagnostics](err); ok && !json.Valid(body) { // The syntax error names the copy.
		problems[0].Summary = "cannot read " + path
		problems[0].Next = "Correct the template."
		return nil, problems
	}
	return asm, err
}

// templateManifestVersion is a version of the cloud assembly schema that every control plane reads.
const templateManifestVersion = "36.0.0"
