package workingstate

import "github.com/slipway-cdk/slipway/pkg/store/runlog"

// UnknownDigest replaces the digest of a secret that a failed update may or may not have changed. It equals the digest of no value, so the
// next deploy sends the secret whichever value it has.
const UnknownDigest = "unknown"

// invalidateDigests marks the secrets that a failed update has tried to change.
func (ws *State) invalidateDigests(op runlog.Op) {
	for path := range op.Masked {
		key := op.LogicalID + "." + path
		if digest, recorded := ws.Masked[key]; recorded && digest != UnknownDigest {
			ws.Masked[key] = UnknownDigest
			ws.Changed = true
		}
	}
}
