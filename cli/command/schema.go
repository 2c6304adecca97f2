package command

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/schemas"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func newSchema(inv *invocation) *cobra.Command {
	names, _ := fs.Glob(schemas.Files, "*.json") // Glob fails only for a malformed pattern.
	for i := range names {
		names[i] = strings.TrimSuffix(names[i], ".json")
	}
	cmd := &cobra.Command{
		Use:   "schema [NAME]",
		Short: "Print the JSON Schema of a document or a file",
		Long: `Schema prints the JSON Schema of what a command prints with --json, or of a file that you write. Without a NAME it
lists them. A command that fails prints "failure" or "result" instead of its own document.`,
		Example: `  slipway schema
  slipway schema result

  # For your editor
  slipway schema policy-file > policy.schema.json`,
		ValidArgs: names,
		RunE:      func(_ *cobra.Command, args []string) error { return runSchema(inv, names, args) },
	}
	jsonFlag(cmd, new(bool), "print the list as one JSON document")
	return cmd
}

func runSchema(inv *invocation, names, args []string) error {
	if len(args) == 0 {
		return listSchemas(inv, names)
	}
	name := strings.Join(args, " ")
	body, err := schemas.Files.ReadFile(name + ".json")
	if err != nil {
		return usage(fmt.Sprintf("there is no schema %q", name), diag.Slipway("schema"), " lists them with their commands.")
	}
	return views.WriteStored(inv.Streams.Out, body)
}

func listSchemas(inv *invocation, names []string) error {
	list := make([]views.SchemaEntry, len(names))
	for i, name := range names {
		body, err := schemas.Files.ReadFile(name + ".json")
		list[i].Name = name
		if err == nil {
			err = json.Unmarshal(body, &list[i])
		}
		if err != nil {
			return fmt.Errorf("reading the schema %s: %w", name, err)
		}
	}
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, list)
	}
	inv.Streams.SchemaTable(list)
	return nil
}
