// Package sessionname derives the default name of a role session, and compares the people behind two names.
//
// A control plane knows a caller by aws:userid, which ends in the session's name. A default name therefore has two parts: the person's
// name for the audit trail, and a digest of their identity that separates two people of the same name.
package sessionname

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// STS requires 2 to 64 characters from the set [\w+=,.@-] (https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRole.html).
const (
	maxLength   = 64
	digestBytes = 6
	maxPerson   = maxLength - len(".") - 2*digestBytes
)

var (
	invalid = lazy.Regexp(`[^\w+=,.@-]`)
	digest  = lazy.Regexp(`\.[0-9a-f]{12}$`)
	// generated matches the names that AWS's SDKs and CLI make from the time.
	generated = lazy.Regexp(`^((aws-go-sdk|botocore-session|aws-sdk-js|aws-sdk-java)-\d+|\d{19})$`)
)

// For returns the session name of the person who has the given unique identity, such as "ann.4f2a9c1e07b3". name may be a session name
// from For, as in a chain of roles.
func For(name string, identity ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", identity))
	return fmt.Sprintf("%s.%x", person(name), sum[:digestBytes])
}

// DifferentPeople reports whether two session names of one role name two people. One person can have several identities, so the digest does
// not count. A name that an SDK has generated could be anybody's.
func DifferentPeople(a, b string) bool {
	if generated().MatchString(person(a)) || generated().MatchString(person(b)) {
		return false
	}
	if digest().MatchString(a) || digest().MatchString(b) {
		return !strings.EqualFold(person(a), person(b))
	}
	return !strings.EqualFold(a, b)
}

func person(name string) string {
	name = invalid().ReplaceAllString(digest().ReplaceAllString(name, ""), "-")
	return name[:min(len(name), maxPerson)]
}
