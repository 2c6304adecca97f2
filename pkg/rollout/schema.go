package rollout

import _ "embed"

//go:embed flow.schema.json
var flowSchema string

// FlowSchema returns the JSON Schema of a flow, the file that lists a rollout's steps. A rollout does not validate its flow against this
// schema. It checks only the parts that it needs to plan the steps.
func FlowSchema() string { return flowSchema }
