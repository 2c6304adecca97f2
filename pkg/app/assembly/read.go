package assembly

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Read reads the cloud assembly in dir, including the nested assemblies of CDK stages. It does not execute anything in the assembly. JSON
// templates are kept unchanged, apart from their character encoding. YAML templates are converted to JSON.
//
// Errors are diag.Diagnostics: a directory that is not an assembly, a manifest that is unreadable, a template or manifest that is missing,
// a path that leads out of dir, a circular dependency between stacks, or two stacks with one name in one environment.
//
// A manifest that is newer than SchemaVersion causes a warning. Check its stacks with [Supported] before you deploy them.
func Read(dir string) (*Assembly, error) {
	root, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("finding the cloud assembly %s: %w", dir, err)
	}
	return read(root, files{}, false)
}

func read(root string, from files, partial bool) (*Assembly, error) {
	r := reader{root: root, files: from, partial: partial, asm: &Assembly{Dir: root, files: from, templates: &sync.Map{}}, visited: map[string]bool{}}
	if _, err := r.directory(root, ""); err != nil {
		return nil, r.blameVersion(err)
	}
	r.warnOfVersion()
	r.findMoves()
	r.report.addTo(r.asm.Stacks)
	r.link()
	if err := unique(r.asm.Stacks); err != nil && !partial {
		return nil, err
	}
	stacks, err := order(r.asm.Stacks)
	if err != nil {
		return nil, err
	}
	r.asm.Stacks = stacks
	return r.asm, nil
}

type reader struct {
	root   string
	files  files
	asm    *Assembly
	report validationReport
	// partial is true if assets that the app has not bundled should be skipped instead of causing an error.
	partial bool
	// visited is the set of directories read so far. It is used to detect a nested assembly that is included twice or that includes itself.
	visited map[string]bool
	// edges are the dependencies between stacks. The link method later stores them in Stack.deps.
	edges []edge
	// newer is the revision of the first manifest that is newer than SchemaVersion, or nil.
	newer *revision
	// ignored has the unknown types of a newer manifest's artifacts.
	ignored []string
}

type edge struct {
	from []*Stack
	to   []*Stack
}

// directory reads the manifest in dir and the manifests of its nested assemblies, and returns all of their stacks.
func (r *reader) directory(dir, idPrefix string) ([]*Stack, error) {
	if r.visited[dir] {
		return nil, unreadable(filepath.Join(dir, ManifestFile), "the assembly is nested more than once")
	}
	r.visited[dir] = true
	m, err := r.readManifest(dir)
	if err != nil {
		return nil, err
	}
	if dir == r.root {
		r.asm.Version = m.Version
		if err := r.readValidationReport(); err != nil {
			return nil, err
		}
	}
	r.asm.Missing = append(r.asm.Missing, m.Missing...)

	byID := map[string]*artifact{}
	for _, a := range m.Artifacts {
		if a.Value == nil {
			return nil, unreadable(filepath.Join(dir, ManifestFile), fmt.Sprintf("artifact %q is null", a.Key))
		}
		byID[a.Key] = a.Value
	}
	// stacks maps each artifact ID to the stacks that it stands for. A stack artifact has one, and a nested assembly has all the stacks in
	// it.
	stacks := map[string][]*Stack{}
	var all []*Stack
	for _, a := range m.Artifacts {
		switch a.Value.Type {
		case typeStack:
			s, err := r.stack(dir, a.Key, a.Value, byID)
			if err != nil {
				return nil, diag.From(err).InStack(stackName(a.Key, a.Value))
			}
			s.ID = idPrefix + s.ID
			stacks[a.Key] = []*Stack{s}
			r.asm.Stacks = append(r.asm.Stacks, s)
			all = append(all, s)
		case typeAssembly:
			sub, err := resolve(r.root, dir, a.Value.Properties.DirectoryName, "the nested assembly "+a.Key)
			if err != nil {
				return nil, err
			}
			nested, err := r.directory(sub, idPrefix+a.Key+"/")
			if err != nil {
				return nil, err
			}
			for _, s := range nested {
				s.stage = cmp.Or(s.stage, a.Value.Properties.DisplayName, strings.TrimPrefix(a.Key, "assembly-"))
			}
			stacks[a.Key] = nested
			all = append(all, nested...)
		}
	}
	for _, a := range m.Artifacts {
		for _, dep := range a.Value.Dependencies {
			target, ok := byID[dep]
			if !ok {
				return nil, unreadable(filepath.Join(dir, ManifestFile),
					fmt.Sprintf("artifact %q depends on %q, which it does not have", a.Key, dep))
			}
			if target.Type == typeStack || target.Type == typeAssembly {
				r.edges = append(r.edges, edge{from: stacks[a.Key], to: stacks[dep]})
			}
		}
	}
	r.noteUnknownArtifacts(m, byID, stacks)
	return all, nil
}

func stackName(id string, a *artifact) string {
	return cmp.Or(a.Properties.StackName, id)
}

// stack reads one stack artifact, including its template, assets and annotations.
func (r *reader) stack(dir, id string, a *artifact, byID map[string]*artifact) (*Stack, error) {
	s := &Stack{
		ID:                    id,
		DisplayName:           a.DisplayName,
		Name:                  stackName(id, a),
		Parameters:            a.Properties.Parameters,
		Tags:                  a.Properties.Tags,
		TerminationProtection: a.Properties.TerminationProtection,
		NotificationARNs:      a.Properties.NotificationARNs,
	}
	s.DisplayName = cmp.Or(s.DisplayName, id)
	var err error
	if s.Account, s.Region, err = parseEnvironment(a.Environment); err != nil {
		return nil, err
	}
	if s.TemplatePath, err = resolve(r.root, dir, a.Properties.TemplateFile, "the template"); err != nil {
		return nil, err
	}
	if s.Template, err = r.readTemplate(s.TemplatePath); err != nil {
		return nil, err
	}
	for _, dep := range a.Dependencies {
		if m := byID[dep]; m != nil && m.Type == typeAssets {
			assets, err := r.assets(dir, m.Properties.File, s)
			if err != nil {
				return nil, err
			}
			s.Assets = append(s.Assets, assets...)
		}
	}
	if s.NestedTemplates, err = r.nestedTemplates(dir, s); err != nil {
		return nil, err
	}
	if err := r.annotations(dir, s, a); err != nil {
		return nil, err
	}
	return s, nil
}

// parseEnvironment parses "aws://account/region". For an environment-agnostic stack, the CDK writes unknown-account and unknown-region.
// These are returned as empty strings. Regions are lower case (docs/maintainers/state-format.md#keys).
func parseEnvironment(env string) (account, region string, err error) {
	if env == "" {
		return "", "", nil
	}
	rest, ok := strings.CutPrefix(env, "aws://")
	account, region, both := strings.Cut(rest, "/")
	if !ok || !both || account == "" || region == "" || strings.Contains(region, "/") {
		return "", "", diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "invalid_assembly",
			Summary:  "the environment of the stack is not of the form aws://account/region",
			Detail:   fmt.Sprintf("%q", env),
			Next:     "Synthesize the app again.",
		}}
	}
	if account == "unknown-account" {
		account = ""
	}
	if region == "unknown-region" {
		region = ""
	}
	return account, partition.Region(region), nil
}

// nestedTemplates finds the templates of nested stacks. The CDK records each template's path, relative to the assembly, in the metadata of
// the nested stack's resource. If that metadata is missing, the TemplateURL may still point to a file asset.
func (r *reader) nestedTemplates(dir string, s *Stack) (map[string]string, error) {
	var t struct {
		Resources map[string]json.RawMessage
	}
	if err := decodeJSON(s.TemplatePath, s.Template, &t); err != nil {
		return nil, err
	}
	var out map[string]string
	for id, raw := range t.Resources {
		var res struct {
			Type       string
			Properties struct{ TemplateURL json.RawMessage }
			Metadata   struct {
				Path string `json:"aws:asset:path"`
			}
		}
		// Skip a malformed resource. The template package later reports the error with its position.
		if json.Unmarshal(raw, &res) != nil || !resourcetype.IsStack(res.Type) {
			continue
		}
		source := fileSource{dir: dir, path: res.Metadata.Path}
		if source.path == "" {
			if source = s.sourceAt(res.Properties.TemplateURL); source.path == "" {
				continue
			}
		}
		path, err := resolve(r.root, source.dir, source.path, "the template of nested stack "+id)
		if err != nil {
			return nil, err
		}
		if err := r.files.stat(path); err != nil {
			return nil, diag.Diagnostics{{
				Severity:  diag.Error,
				Code:      "invalid_assembly",
				Summary:   "the template of a nested stack is missing",
				Detail:    path + " cannot be read",
				LogicalID: id,
				Next:      "Synthesize the app again, or copy the whole cloud assembly.",
			}}
		}
		if out == nil {
			out = map[string]string{}
		}
		out[id] = path
	}
	return out, nil
}

// link fills in each stack's DependsOn and deps fields from the dependencies collected in r.edges.
func (r *reader) link() {
	for _, e := range r.edges {
		for _, from := range e.from {
			for _, to := range e.to {
				from.addDependency(to)
			}
		}
	}
}

func (s *Stack) addDependency(to *Stack) {
	for _, d := range s.deps {
		if d == to {
			return
		}
	}
	s.deps = append(s.deps, to)
	for _, n := range s.DependsOn {
		if n == to.Name {
			return
		}
	}
	s.DependsOn = append(s.DependsOn, to.Name)
}

// unique rejects two stacks with the same name in the same environment.
func unique(stacks []*Stack) error {
	type key struct{ name, env string }
	seen := map[key]*Stack{}
	for _, s := range stacks {
		k := key{s.Name, s.Env()}
		if other := seen[k]; other != nil {
			return diag.Diagnostics{{
				Severity: diag.Error,
				Code:     "duplicate_stack",
				Stack:    s.Name,
				Summary:  "two stacks have one name in one environment",
				Detail:   fmt.Sprintf("%s and %s are both %q in %s", other.DisplayName, s.DisplayName, s.Name, k.env),
				Next:     "Give one of them another stackName, account or region.",
			}}
		}
		seen[k] = s
	}
	return nil
}
