package assembly

const emptyTemplate = `{"Resources": {}}`

// oneStack returns the files of a cloud assembly with one stack, named A. extra is JSON text that is added to the stack's entry in
// manifest.json, and properties is added to that entry's "properties" object.
func oneStack(extra, properties string) map[string]string {
	return map[string]string{
		"manifest.json": `{"version": "55.0.0", "artifacts": {"A": {"type": "aws:cloudformation:stack",
			"environment": "aws://unknown-account/unknown-region",
			"properties": {"templateFile": "A.template.json"` + properties + `}` + extra + `}}}`,
		"A.template.json": emptyTemplate,
	}
}
