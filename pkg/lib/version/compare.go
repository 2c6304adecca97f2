package version

import (
	"strings"

	"golang.org/x/mod/semver"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Older reports whether release a is known to be older than release b. It returns false if both are development builds made between the
// same two releases, or if either name is not a version number.
func Older(a, b string) bool {
	a, b = numberOf(a), numberOf(b)
	return a != "" && b != "" && semver.Compare(a, b) < 0
}

// gitDescribeSuffix matches what `git describe` appends to a tag, such as "-12-gf579eef-dirty". Builds of Slipway 0.1.0 and 0.2.0 report
// versions in that form.
var gitDescribeSuffix = lazy.Regexp(`(-[0-9]+-g[0-9a-f]+)?(-dirty)?$`)

// untagged maps a version string, such as a commit hash, to the release that it stands for. Builds of Slipway 0.1.0 and 0.2.0 report these
// strings if they were made without a Git tag.
var untagged = map[string]string{"2baf932": "0.1.0", "f579eef": "0.2.0", "dev": "0.2.0"}

// numberOf returns the semantic version in the name of a release, or "".
func numberOf(release string) string {
	release = gitDescribeSuffix().ReplaceAllString(release, "")
	if number, ok := untagged[release]; ok {
		release = number
	}
	// The semver package would accept v1234567 as a version, but here such a string is a commit hash.
	if v := "v" + strings.TrimPrefix(release, "v"); strings.Count(v, ".") >= 2 && semver.IsValid(v) {
		return v
	}
	return ""
}
