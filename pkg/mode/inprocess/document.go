package inprocess

import (
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// documents describes the versioned JSON format in which state machine executions are stored.
var documents = format.Document{Member: "v", Newest: 1}

// document is the stored form of a state machine execution. The input and output are stored in base64, because embedded JSON would not be
// preserved byte for byte.
type document struct {
	asl.Execution
	RawInput  []byte `json:"rawInput"`
	RawOutput []byte `json:"rawOutput,omitempty"`
	Mark      string `json:"mark,omitempty"`
}

// EncodeExecution encodes a state machine execution for storage. "mark" is an optional token that is stored with it. If the response to a
// write is lost, the writer can read the token back to learn whether its write succeeded.
func EncodeExecution(e asl.Execution, mark string) ([]byte, error) {
	d := document{Execution: e, RawInput: e.Input, RawOutput: e.Output, Mark: mark}
	d.Input = nil
	d.Output = nil
	return documents.Encode(d)
}

// DecodeExecution is the inverse of EncodeExecution. name identifies the object in errors.
func DecodeExecution(name string, body []byte) (e asl.Execution, mark string, err error) {
	var d document
	err = documents.Decode(name, body, &d)
	e = d.Execution
	e.Input = d.RawInput
	e.Output = d.RawOutput
	return e, d.Mark, err
}
