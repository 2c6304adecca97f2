package assembly

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestPipelineStages(t *testing.T) {
	pipeline := func(templatePath string) string {
		return `{"Resources": {"Other": {"Type": "AWS::Other::Type", "Properties": {"Stages": "text"}},
			"P": {"Type": "AWS::CodePipeline::Pipeline", "Properties": {"Stages": [
				{"Fn::If": []}, {"Actions": [{"Configuration": {"TemplatePath": {"Ref": "X"}}}, {"Configuration": {"TemplatePath": "` + templatePath + `"}}]}]}}}}`
	}
	for _, tt := range []struct{ name, template, want string }{
		{"a Stage inside a stack", `{}`, "CI/Beta"},
		{"a template in the synthesized assembly", pipeline("Synth::assembly-Prod/Web.template.json"), "CI/Beta Prod Prod/EU"},
		{"an artifact that contains the assembly", pipeline("Build::cdk.out/assembly-Prod/Web.template.json"), "CI/Beta Prod Prod/EU"},
		{"a template from elsewhere", pipeline("Source::other/Web.template.json"), "CI/Beta"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			asm := &Assembly{Dir: filepath.FromSlash("/app/cdk.out"), Stacks: []*Stack{{DisplayName: "CI", Template: []byte(tt.template)}}}
			for _, stage := range []string{"CI/Beta", "CIX", "Prod", "Prod/EU"} {
				file := filepath.Join(asm.Dir, "assembly-"+strings.ReplaceAll(stage, "/", "-"), "Web.template.json")
				asm.Stacks = append(asm.Stacks, &Stack{DisplayName: stage + "/Web", TemplatePath: file, stage: stage})
			}
			if got := strings.Join(asm.PipelineStages(), " "); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
