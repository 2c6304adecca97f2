package drift

import (
	"crypto/sha256"
	"encoding/hex"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Lambda returns a digest of a function's code, and not the property Code. This file keeps the digest that belongs to that property, and
// compares it with the live one.

const codeProperty = "Code"

// assetName matches the key of a file asset and the URI of an image asset, which end in a hash of their contents.
var assetName = lazy.Regexp(`[0-9a-f]{64}(\.zip|\.jar)?$`)

// ownsCode reports whether the template determines a function's code. Other code is often a placeholder that a pipeline overwrites.
func ownsCode(r *state.Resource) bool {
	code, _ := r.Properties[codeProperty].(map[string]any)
	key, _ := code["S3Key"].(string)
	image, _ := code["ImageUri"].(string)
	return code["ZipFile"] != nil || assetName().MatchString(key) || assetName().MatchString(image)
}

func codeChecksum(r *state.Resource) string {
	sum := sha256.Sum256([]byte(text(r.Properties[codeProperty])))
	return hex.EncodeToString(sum[:8])
}

// RecordCode stores the digest that AWS has for the code of an entry. It does nothing if digest is "". It stores no digest of code with a
// secret, because that would let a reader of the state test guesses.
func RecordCode(r *state.Resource, digest string) {
	if digest != "" {
		r.Extensions.Code.SetOrClear(state.Code{Digest: digest, Of: codeChecksum(r)}, ownsCode(r) && !redacted(r.Properties[codeProperty]))
	}
}

// comparesCode reports whether a property is the code of a function in AWS. A simulated function has no digest.
func (s Subject) comparesCode(name string) bool {
	inAWS := s.LiveCode != "" || provider.Route(s.ProvisionedBy) == provider.RouteCloudControl
	return name == codeProperty && inAWS && resourcetype.Of(s.ResourceType).IsFunction
}

// compareCode returns the difference in a function's code, or the reason why it can't be compared.
func (s Subject) compareCode() (found []Difference, whyNot string) {
	recorded := s.Extensions.Code.Get()
	switch {
	case !ownsCode(s.Resource):
		return nil, "neither an asset nor inline"
	case redacted(s.Properties[codeProperty]):
		return nil, "secret values"
	case s.LiveCode == "":
		return nil, "Cloud Control returns no digest of it"
	case recorded.Of != codeChecksum(s.Resource):
		return nil, "its digest is unknown until a deploy writes it"
	}
	return differences(nil, codeProperty+".CodeSha256", recorded.Digest, s.LiveCode), ""
}
