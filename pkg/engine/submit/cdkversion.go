package submit

import (
	"path/filepath"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/version"
)

// coveredCDK is the newest aws-cdk-lib whose service specification is not newer than that of the embedded schemas.
const coveredCDK = "2.278.0"

// treeHead is how many bytes of tree.json are searched for the version. The app and its first constructs come first.
const treeHead = 64 << 10

// newerCDK returns the version of the app's aws-cdk-lib if it is known to be newer than the embedded schemas, and otherwise "".
func newerCDK(asm *assembly.Assembly) string {
	if asm.Dir == "" {
		return ""
	}
	tree, _ := asm.ReadFile(filepath.Join(asm.Dir, "tree.json")) // An app need not write the file.
	type constructInfo struct{ FQN, Version string }
	for _, info := range jsonvalue.ValuesOf[constructInfo](tree[:min(len(tree), treeHead)], "constructInfo") {
		if strings.HasPrefix(info.FQN, "aws-cdk-lib.") && version.Older(coveredCDK, info.Version) {
			return info.Version
		}
	}
	return ""
}
