package drift

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// For some seconds, a policy is read with the unique ID of a new role, user or origin access identity in place of its ARN
// (https://github.com/go-to-k/cdkd/blob/34e257a2/docs/design/6854-a-storage-normalization-rules.md). The baseline is read in that time.

// uniqueID matches the unique ID of an IAM user or role.
var uniqueID = lazy.Regexp(`^(AIDA|AROA)[A-Z0-9]{12,}$`)

// originAccessIdentity is a part of the ARN that S3 returns for the CanonicalUser of a CloudFront origin access identity.
const originAccessIdentity = ":iam::cloudfront:user/CloudFront Origin Access Identity "

// onlyResolvesPrincipals reports whether a live policy differs from its baseline only in that it has the ARNs of declared principals where
// the baseline has unique IDs. The three values are normalized.
func (s shape) onlyResolvesPrincipals(path []string, sent, was, now any) bool {
	isID := func(leaf any) bool {
		id, _ := leaf.(string)
		return uniqueID().MatchString(id)
	}
	if !jsonvalue.Any(was, isID) {
		return false
	}

	namesIdentity := slices.Contains(slices.Collect(jsonvalue.Keys(sent)), "CanonicalUser")
	isDeclared := func(leaf any) bool {
		arn, _ := leaf.(string)
		return (strings.Contains(arn, ":iam::") && hasLeaf(sent, arn)) || (namesIdentity && strings.Contains(arn, originAccessIdentity))
	}

	// Normalize again, because the order of a policy's lists depends on their items.
	withPlaceholders := func(policy, other any, isPrincipal func(leaf any) bool) string {
		return text(s.normalize(path, jsonvalue.Map(policy, func(leaf any) any {
			if isPrincipal(leaf) && !hasLeaf(other, leaf) {
				return "a new principal"
			}
			return leaf
		})))
	}
	return withPlaceholders(was, now, isID) == withPlaceholders(now, was, isDeclared)
}

func hasLeaf(v, leaf any) bool {
	return jsonvalue.Any(v, func(other any) bool { return other == leaf })
}
