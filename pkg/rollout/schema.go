package rollout

import _ "embed"

//go:embed flow.schema.json
var flowSchema string

// FlowSchema returns the JSON Schema of a flow definition. The engine does not apply it: it checks only what it needs to plan the steps.
func FlowSchema() string { return flowSchema }
