package run

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Whoever starts the execution of an upload chooses its name, and people rely on that name in the Step Functions console. So the name's
// subject must be the upload's inbox or one of its stacks. The name without a subject, which earlier releases use, is always valid.

// subjectOfAdmission returns the subject in the name of an execution that requests an admission, or "" if the name has none. ok is false
// if the upload can't have that name. A stack can only be checked later, by checkSubject.
func subjectOfAdmission(in PlannerInput, hasStacks bool) (subject string, ok bool) {
	x := execution.Upload{RunID: in.RunID, Command: in.Command, Upload: *in.Upload}
	switch {
	case in.Execution == x.Name():
		return "", true
	case strings.HasPrefix(x.Upload.Key, layout.InboxPrefix):
		x.Subject = execution.InboxSubject(x.Upload.Key)
	case hasStacks:
		x.Subject = strings.TrimSuffix(in.Execution, "-"+string(in.Command)+"-"+in.RunID)
	}
	return x.Subject, in.Execution == x.Name()
}

// checkSubject refuses a caller's request if the run's execution is named after a stack that the request does not have.
func checkSubject(h runlog.Header, upload execution.UploadRef, req request.Request) error {
	if h.Subject == "" || strings.HasPrefix(upload.Key, layout.InboxPrefix) {
		return nil
	}
	selected := slices.Clone(req.Skipped)
	for _, s := range req.Stacks {
		selected = append(selected, s.StackRef)
	}
	if slices.ContainsFunc(selected, func(s addrs.StackRef) bool { return execution.Name(s.Name, h.Command, h.RunID) == h.Execution }) {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: codes.WrongExecutionName, Summary: "the execution is named after a stack that the upload does not select",
		Detail: "its name is " + h.Execution, Next: "Submit the request with the slipway command, which chooses the name.",
	}}
}
