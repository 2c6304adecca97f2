package assembly_test

import (
	"fmt"
	"log"
	"slices"
	"testing/fstest"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

// Selecting a stack also selects the stacks that it depends on. The result is in deployment order.
func ExampleSelect() {
	// For a directory that the CDK has written, call assembly.Read("cdk.out").
	asm, err := assembly.ReadFS(fstest.MapFS{
		"manifest.json": {Data: []byte(`{"version": "48.0.0", "artifacts": {
			"Web":     {"type": "aws:cloudformation:stack", "properties": {"templateFile": "stack.json"}, "dependencies": ["Network"]},
			"Network": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "stack.json"}},
			"Reports": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "stack.json"}}
		}}`)},
		"stack.json": {Data: []byte(`{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}}}`)},
	})
	if err != nil {
		log.Fatal(err)
	}

	selected, added, err := assembly.Select(asm, []string{"Web"}, assembly.SelectOptions{})
	if err != nil {
		log.Fatal(err)
	}
	for _, stack := range selected {
		fmt.Printf("%s (added as a dependency: %t)\n", stack.Name, slices.Contains(added, stack))
	}
	// Output:
	// Network (added as a dependency: true)
	// Web (added as a dependency: false)
}
