package direct

import (
	"github.com/slipway-cdk/slipway/pkg/engine/wiring"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
)

// Kind says what sort of object an S3 key or key prefix of the state bucket stands for. Objects are written to the bucket in the
// background, and their kinds determine which writes must come first. The second result names the run or stack that the object belongs to.
func Kind(key string) (k behind.Kind, of string) { return wiring.WriteKind(key) }
