package run

import (
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
)

// publishers returns what judges whose assets a stack may use, or nil where nothing is uploaded. It is the publisher of uploads, so that
// no engine can record publishers without judging them. The released interface UploadPublisher can't gain the method.
func (e *Engine) publishers() assettrust.Judge {
	judge, _ := e.Uploads.(assettrust.Judge)
	return judge
}
