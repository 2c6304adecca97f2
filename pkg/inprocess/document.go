package inprocess

import (
	"github.com/slipway-cdk/slipway/pkg/asl"
	"github.com/slipway-cdk/slipway/pkg/format"
)

// documents is the format of stored executions.
var documents = format.Document{Member: "v", Newest: 1}

// document keeps the input and output byte for byte, which JSON inside JSON would not.
type document struct {
	asl.Execution
	RawInput  []byte `json:"rawInput"`
	RawOutput []byte `json:"rawOutput,omitempty"`
	Mark      string `json:"mark,omitempty"`
}

// EncodeExecution renders an execution for a store. A mark tells by which call it was written, "" where nobody asks.
func EncodeExecution(e asl.Execution, mark string) ([]byte, error) {
	d := document{Execution: e, RawInput: e.Input, RawOutput: e.Output, Mark: mark}
	d.Input = nil
	d.Output = nil
	return documents.Encode(d)
}

// DecodeExecution reads what EncodeExecution has written; name is what errors call it.
func DecodeExecution(name string, body []byte) (e asl.Execution, mark string, err error) {
	var d document
	err = documents.Decode(name, body, &d)
	e = d.Execution
	e.Input = d.RawInput
	e.Output = d.RawOutput
	return e, d.Mark, err
}
