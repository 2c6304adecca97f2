package assembly

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Stage returns the construct path of the innermost Stage that contains the stack, or "" for a top-level stack.
func (s *Stack) Stage() string { return s.stage }

// PipelineStages returns the paths of the Stages that belong to a pipeline. A Stage belongs to a pipeline if it is defined inside a stack,
// or if a CodePipeline in the app deploys one of its templates. Stages nested in such a Stage are included.
func (a *Assembly) PipelineStages() []string {
	staged := slices.DeleteFunc(slices.Clone(a.Stacks), func(s *Stack) bool { return s.stage == "" })
	if len(staged) == 0 {
		return nil
	}
	var templates, owners, stages []string
	for _, s := range a.Stacks {
		templates = append(templates, deployedTemplates(s.Template)...)
		owners = append(owners, s.DisplayName)
	}
	for _, s := range staged {
		// A CodePipeline action gives the template's path relative to the action's input artifact. The artifact's root may be above or
		// below the assembly's directory. So two paths match if one ends with the other, as "/cdk.out/a/b.json" ends with "/a/b.json".
		own := filepath.ToSlash(strings.TrimPrefix(s.TemplatePath, a.Dir))
		if slices.ContainsFunc(templates, func(t string) bool { return strings.HasSuffix(own, t) || strings.HasSuffix(t, own) }) {
			owners = append(owners, s.stage)
		}
	}
	for _, s := range staged {
		owned := slices.ContainsFunc(owners, func(owner string) bool { return strings.HasPrefix(s.stage+"/", owner+"/") })
		if owned && !slices.Contains(stages, s.stage) {
			stages = append(stages, s.stage)
		}
	}
	return stages
}

func isPipeline(f *resourcetype.Facts) bool { return f.StackUse == resourcetype.DeploysInActions }

// deployedTemplates finds the CloudFormation actions of the pipelines in a template, and returns the paths of the files that those actions
// deploy. Each path has a leading slash.
func deployedTemplates(template []byte) (paths []string) {
	if !resourcetype.Mentions(template, isPipeline) {
		return nil
	}
	var t struct {
		Resources map[string]struct {
			Type       string
			Properties struct {
				Stages []struct {
					Actions []struct{ Configuration struct{ TemplatePath string } }
				}
			}
		}
	}
	_ = json.Unmarshal(template, &t) // Ignore type mismatches, such as an intrinsic function in place of a string. Unmarshal still decodes the other fields.
	for _, r := range t.Resources {
		for _, stage := range r.Properties.Stages {
			for _, action := range stage.Actions {
				if _, file, ok := strings.Cut(action.Configuration.TemplatePath, "::"); ok && isPipeline(resourcetype.Of(r.Type)) {
					paths = append(paths, "/"+file)
				}
			}
		}
	}
	return paths
}
