package assembly

const emptyTemplate = `{"Resources": {}}`

// oneStack is an assembly of one stack, named A, whose artifact has the given extra fields.
func oneStack(extra, properties string) map[string]string {
	return map[string]string{
		"manifest.json": `{"version": "55.0.0", "artifacts": {"A": {"type": "aws:cloudformation:stack",
			"environment": "aws://unknown-account/unknown-region",
			"properties": {"templateFile": "A.template.json"` + properties + `}` + extra + `}}}`,
		"A.template.json": emptyTemplate,
	}
}
