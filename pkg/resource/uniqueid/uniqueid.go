// Package uniqueid derives the IDs that the CDK generates from construct paths. The rule is that of makeUniqueId in
// aws-cdk-lib/core/lib/private/uniqueid.ts. Each function takes the names of a path's constructs.
package uniqueid

import (
	"crypto/md5"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

const (
	// HashLength is the length of the hash with which a generated ID ends.
	HashLength = 8
	// maxReadable is the maximum length of the part before the hash.
	maxReadable = 240
)

var notAlphanumeric = lazy.Regexp(`[^A-Za-z0-9]`)

// Alphanumeric removes the characters that an ID can't have.
func Alphanumeric(name string) string { return notAlphanumeric().ReplaceAllString(name, "") }

// Counted returns the names that affect an ID.
func Counted(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "Default" })
}

// End returns the hash with which the ID of a path ends, or the whole ID if the path has only one name.
func End(names []string) string {
	names = Counted(names)
	if len(names) == 1 {
		return Alphanumeric(names[0])
	}
	return fmt.Sprintf("%X", md5.Sum([]byte(strings.Join(names, "/"))))[:HashLength]
}

// Of returns the ID of a path.
func Of(names []string) string {
	names = Counted(names)
	if len(names) == 1 {
		return End(names)
	}
	var kept []string
	for _, name := range names {
		if len(kept) == 0 || !strings.HasSuffix(kept[len(kept)-1], name) {
			kept = append(kept, name)
		}
	}
	readable := Alphanumeric(strings.Join(slices.DeleteFunc(kept, func(name string) bool { return name == "Resource" }), ""))
	return readable[:min(len(readable), maxReadable)] + End(names)
}

// NestedStack returns the path of the AWS::CloudFormation::Stack resource of the NestedStack at a path, which must not be empty.
func NestedStack(names []string) []string {
	last := len(names) - 1
	return append(slices.Clone(names[:last]), names[last]+".NestedStack", names[last]+".NestedStackResource")
}

// HasHash reports whether an ID ends like one that the CDK has generated.
func HasHash(id string) bool {
	return len(id) > HashLength && strings.Trim(id[len(id)-HashLength:], "0123456789ABCDEF") == ""
}

// Derives reports whether the CDK gives some logical IDs to a path below an outermost stack: those of the nested stacks on the way, and
// then that of the resource.
func Derives(ids, names []string) bool {
	if len(ids) == 1 {
		return hasID(ids[0], names)
	}
	for i := range names[:len(names)-1] {
		if hasID(ids[0], NestedStack(names[:i+1])) && Derives(ids[1:], names[i+1:]) {
			return true
		}
	}
	return false
}

func hasID(id string, names []string) bool {
	if len(Counted(names)) == 1 {
		return id == End(names)
	}
	return strings.HasSuffix(id, End(names))
}
