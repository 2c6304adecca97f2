package testfiles

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// Stack is a stack in the manifest of a cloud assembly. Only ID is required.
type Stack struct {
	// ID is the ID of the artifact. It is also the default of Name and DisplayName.
	ID, Name, DisplayName string
	// Template is the file of the template. The default is the ID with the extension ".json".
	Template string
	// Account and Region are empty for a stack that is environment-agnostic.
	Account, Region string
	// DependsOn has the IDs of other stacks.
	DependsOn []string
	// Assets is the file of the stack's asset manifest, which several stacks may share.
	Assets     string
	Parameters map[string]string
	// Protected turns on termination protection.
	Protected bool
}

type artifact struct {
	Type         string     `json:"type"`
	Environment  string     `json:"environment,omitempty"`
	DisplayName  string     `json:"displayName,omitempty"`
	Dependencies []string   `json:"dependencies,omitempty"`
	Properties   properties `json:"properties"`
}

type properties struct {
	File                  string            `json:"file,omitempty"`
	TemplateFile          string            `json:"templateFile,omitempty"`
	StackName             string            `json:"stackName,omitempty"`
	Parameters            map[string]string `json:"parameters,omitempty"`
	TerminationProtection bool              `json:"terminationProtection,omitempty"`
}

// Manifest returns the text of a manifest.json that has the stacks in the given order.
func Manifest(stacks ...Stack) string {
	var fields []string
	add := func(id string, a artifact) {
		field, _ := json.Marshal(map[string]artifact{id: a}) // Strings and booleans always encode.
		fields = append(fields, string(field[1:len(field)-1]))
	}
	hasAssets := map[string]bool{}
	for _, s := range stacks {
		var dependencies []string
		if s.Assets != "" {
			id := strings.TrimSuffix(s.Assets, ".json")
			if !hasAssets[id] {
				add(id, artifact{Type: "cdk:asset-manifest", Properties: properties{File: s.Assets}})
			}
			hasAssets[id] = true
			dependencies = []string{id}
		}
		add(s.ID, artifact{
			Type:         "aws:cloudformation:stack",
			Environment:  "aws://" + cmp.Or(s.Account, "unknown-account") + "/" + cmp.Or(s.Region, "unknown-region"),
			DisplayName:  s.DisplayName,
			Dependencies: append(dependencies, s.DependsOn...),
			Properties: properties{
				TemplateFile: cmp.Or(s.Template, s.ID+".json"), StackName: s.Name, Parameters: s.Parameters, TerminationProtection: s.Protected,
			},
		})
	}
	return `{"version":"48.0.0","artifacts":{` + strings.Join(fields, ",") + `}}`
}

// WriteStages writes a cloud assembly with Stages. The ID of a stack is that within its Stage. templates is keyed by STAGE-ID, which becomes
// the stack's name.
func WriteStages(t testing.TB, dir string, stages map[string][]Stack, templates map[string]string) {
	t.Helper()
	var fields []string
	for _, stage := range slices.Sorted(maps.Keys(stages)) {
		stacks := slices.Clone(stages[stage])
		for i, s := range stacks {
			s.DisplayName = stage + "/" + s.ID
			s.ID = stage + "-" + s.ID
			s.DependsOn = collections.Map(s.DependsOn, func(id string) string { return stage + "-" + id })
			Write(t, dir, stage+"/"+s.ID+".json", templates[s.ID])
			stacks[i] = s
		}

		Write(t, dir, stage+"/manifest.json", Manifest(stacks...))
		fields = append(fields, fmt.Sprintf(`%q: {"type": "cdk:cloud-assembly", "properties": {"directoryName": %[1]q, "displayName": %[1]q}}`, stage))
	}
	Write(t, dir, "manifest.json", `{"version":"48.0.0","artifacts":{`+strings.Join(fields, ",")+`}}`)
}
