package doctor

import (
	"context"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/setup/planecode"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const codeCheck = "control plane: code"

// code compares the code of the control plane's functions with the digests that bootstrap has recorded. resources are those of the
// control plane's stack.
func (x *checkRun) code(ctx context.Context, client planecode.Lambda, resources map[string]*state.Resource) {
	functions := planecode.Compare(ctx, client, resources)
	var unrecorded, unread []string
	same := 0
	for _, f := range functions {
		switch {
		case f.Recorded == "":
			unrecorded = append(unrecorded, f.Name)
		case f.Err != nil:
			unread = append(unread, f.Err.Error())
		case f.Differs():
			x.addCheck(codeCheck, finding.Failed, f.Difference(), f.Repair())
		default:
			same++
		}
	}
	if len(unrecorded) > 0 {
		x.addCheck(codeCheck, finding.Warning, "no digest is recorded for "+strings.Join(unrecorded, ", ")+", so a caller may have chosen that code",
			"Run ", diag.Slipway("bootstrap"), ". It uploads the code to a bucket of its own, and records the digests.")
	}
	if len(unread) > 0 {
		x.addCheck(codeCheck, finding.Warning, "it could not be compared: "+strings.Join(unread, "; "), "The check needs lambda:GetFunction on the control plane's functions.")
	}
	if same > 0 && same == len(functions) {
		x.addCheck(codeCheck, finding.OK, fmt.Sprintf("all %d functions run the archives that bootstrap has uploaded", same), "")
	}
}
