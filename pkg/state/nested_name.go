package state

import (
	"crypto/sha256"
	"encoding/binary"
	"regexp"
	"strconv"
	"strings"
)

// The form of the name that cdkd gives a nested stack (its src/state/nested-stack-name.ts).
const (
	maxStackName       = 128
	nestedSuffixLength = 12
)

var cloudFormationName = regexp.MustCompile(`^[a-zA-Z][-a-zA-Z0-9]{0,127}$`)

// IsCloudFormationName reports whether CloudFormation accepts a name for a stack.
func IsCloudFormationName(name string) bool { return cloudFormationName.MatchString(name) }

// NestedNameSuffix returns the end of the name that cdkd gives a nested stack. stateName has the form App~Kid, and rec may be nil.
func NestedNameSuffix(stateName string, rec *Record) string {
	basis := "legacy\x00" + stateName
	if rec != nil && rec.StackInstanceID != "" {
		basis = StackIDEnd(rec.StackInstanceID)
	}

	sum := sha256.Sum256([]byte("AWS::StackName\x00" + basis))
	digits := strings.Repeat("0", nestedSuffixLength) + strconv.FormatUint(binary.BigEndian.Uint64(sum[:]), 36)
	return strings.ToUpper(digits[len(digits)-nestedSuffixLength:])
}

// NestedNameByCdkd returns the AWS::StackName that cdkd gives a nested stack. parent is that of its parent.
func NestedNameByCdkd(parent, logicalID, suffix string) string {
	prefix := parent + "-" + logicalID
	return prefix[:min(len(prefix), maxStackName-len(suffix)-1)] + "-" + suffix
}
