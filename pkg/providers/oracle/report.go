package oracle

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/measured"
)

// These are the steps of a test case after which the two deploys are compared.
const (
	stageCreate = "create"
	stageUpdate = "update"
)

// Measured is the result of the last run of one test case, in which Slipway and CloudFormation deploy the same template.
type Measured struct {
	Types     []string `json:"types"`
	Resources int      `json:"resources"`
	// Create is the number of values that were compared after the create.
	Create int `json:"create"`
	// Update is the number of values that were compared after the update.
	Update int `json:"update"`
	// Deleted is true if Slipway's delete left no resource behind.
	Deleted bool `json:"deleted"`
	// Left lists the resources that CloudFormation's delete left behind.
	Left        []string     `json:"left,omitempty"`
	Differences []Difference `json:"differences,omitempty"`
}

// report renders the recorded results of all test cases as a Markdown page.
func report(dir string, trials []Trial, explanations []Explanation) (string, error) {
	var b strings.Builder
	b.WriteString(`# The same template both ways

Each template is created, changed and deleted twice on MiniStack: by its own CloudFormation, and by the engine with the direct providers
on its other services. After each step the services are asked for every resource, and all properties, attributes, physical ids
(` + "`Ref`" + `) and outputs are compared, with made-up names and ids replaced by logical ids. After the deletion nothing may be left. This file
is generated (` + "`SLIPWAY_TEST_UPDATE=1 go test ./pkg/providers/oracle`" + `) from ` + "`pkg/providers/oracle/results`" + `, which a run of ` + "`make test-emulators`" + `
compares with what it measures. A number in brackets counts values that differ; every one of them is explained below.

| template | what | resources | values after the create | after the update | left by our deletion | left by CloudFormation's |
|---|---|---|---|---|---|---|
`)
	occurs := make([][]string, len(explanations))
	samples := make([]Difference, len(explanations))
	var sum Measured
	differing := map[string]int{}
	types := map[string]bool{}
	for _, t := range trials {
		m, err := measured.Read[Measured](dir, t.Name)
		if err != nil {
			return "", err
		}
		if m.Resources == 0 {
			return "", fmt.Errorf("%s has not run", t.Name)
		}
		in := map[string]int{}
		for _, d := range m.Differences {
			in[d.Stage]++
			differing[d.Stage]++
			i := slices.IndexFunc(explanations, func(e Explanation) bool { return e.explains(t.Name, d) })
			if i < 0 {
				return "", fmt.Errorf("%s: %s of %s is not explained", t.Name, d.What, d.LogicalID)
			}
			samples[i] = d
			if !slices.Contains(occurs[i], t.Name) {
				occurs[i] = append(occurs[i], t.Name)
			}
		}
		for _, typeName := range m.Types {
			types[typeName] = true
		}
		left := "nothing"
		if len(m.Left) > 0 {
			left = strings.Join(m.Left, ", ")
		}
		fmt.Fprintf(&b, "| %s | %s | %d | %s | %s | nothing | %s |\n", t.Name, t.About, m.Resources, counted(m.Create, in[stageCreate]), counted(m.Update, in[stageUpdate]), left)
		sum.Resources += m.Resources
		sum.Create += m.Create
		sum.Update += m.Update
	}
	fmt.Fprintf(&b, "| **%d templates** | **%d types** | **%d** | **%s** | **%s** | | |\n", len(trials), len(types), sum.Resources,
		counted(sum.Create, differing[stageCreate]), counted(sum.Update, differing[stageUpdate]))
	fmt.Fprintf(&b, "\nMiniStack's CloudFormation refuses %s and %s, as a test sees: there is nothing to compare with.\n",
		strings.Join(unsupportedByEmulator[:len(unsupportedByEmulator)-1], ", "), unsupportedByEmulator[len(unsupportedByEmulator)-1])
	b.WriteString("\n## Differences\n\n| type | what | ours | CloudFormation's | AWS is with | because | templates |\n|---|---|---|---|---|---|---|\n")
	for i, e := range explanations {
		right := map[string]string{"ours": "ours", "theirs": "CloudFormation's", "both": "both"}[e.Right]
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %s | [%s](%s) | %s |\n", e.Type, e.What, short(samples[i].Ours), short(samples[i].Theirs), right, e.Because, e.Page, strings.Join(occurs[i], ", "))
	}
	return b.String(), nil
}

func counted(values, differing int) string {
	if differing == 0 {
		return fmt.Sprint(values)
	}
	return fmt.Sprintf("%d (%d)", values, differing)
}

// short formats a value for a table cell.
func short(s string) string {
	return "`" + texts.Fit(strings.ReplaceAll(s, "|", "\\|"), 90) + "`"
}
