package cfn

import (
	"cmp"
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
)

// Driver applies changes to CloudFormation stacks without waiting for them. Each method call takes one step, such as creating a change set,
// and the caller repeats the call until it reports that it is done.
type Driver struct {
	Service
	// Attempt is the prefix of the change sets' names. To retry a failed change, use a driver with a different Attempt.
	Attempt string
	// Begun records which steps have been started, so that a later call does not start them again. For example, it maps the name of each
	// change set that was created to its ID. The caller stores the map between calls.
	Begun map[string]string
}

// Apply takes the next step of the change c, without waiting: it creates, checks or executes the change set, or reads the result. The
// change set is named "<d.Attempt>-<step>". Two changes that use the same d.Attempt therefore need different step arguments.
func (d Driver) Apply(ctx context.Context, step string, c Change) (done bool, err error) {
	name := d.Attempt + "-" + step
	if d.Begun[name] == "" {
		if d.Begun[name], err = d.Propose(ctx, name, c); err != nil {
			return false, err
		}
	}
	p, err := d.Proposal(ctx, d.Begun[name])
	switch {
	case err != nil:
		return false, err
	case p.Status == "FAILED" && (strings.Contains(p.Reason, "didn't contain changes") || strings.Contains(p.Reason, "No updates are to be performed")):
		return true, nil
	case p.Status == "CREATE_PENDING", p.Status == "CREATE_IN_PROGRESS", p.Execution == "EXECUTE_IN_PROGRESS":
		return false, nil
	case p.Execution == "AVAILABLE" && len(p.Lost) > 0 && !c.Releases:
		return false, permanentError(codes.CloudFormationWouldReplace, p.Lost[0],
			"CloudFormation would remove or replace resources of its stack "+Name(c.Stack),
			strings.Join(p.Lost, ", "))
	case p.Execution == "AVAILABLE" && c.PoliciesOnly && len(p.Edited) > 0:
		// Only DeletionPolicy was edited, yet the change set would change properties too. That can happen because the template came from
		// GetTemplate, which returns "?" in place of non-ASCII characters.
		return false, permanentError("cloudformation_would_update", p.Edited[0], "retaining the resources of "+Name(c.Stack)+" would change their properties",
			"CloudFormation returns its template with \"?\" for each character outside ASCII, and the app lacks the deployed text; "+
				"deploy the app with cdk once more, so that they agree")
	case p.Execution == "AVAILABLE":
		return false, d.Execute(ctx, d.Begun[name])
	case p.Status == "FAILED", p.Execution == "UNAVAILABLE", p.Execution == "OBSOLETE":
		return false, permanentError("cloudformation_failed", "", "CloudFormation rejected the change to its stack "+Name(c.Stack),
			cmp.Or(p.Reason, p.Execution))
	}
	s, err := d.Stack(ctx, c.Stack)
	if err != nil || s.Busy() {
		return false, err
	}
	if s.Steady() && !strings.Contains(s.Status, "ROLLBACK") && p.Execution != "EXECUTE_FAILED" {
		return true, nil
	}
	return false, d.failed(ctx, c.Stack, "change")
}

func (d Driver) failed(ctx context.Context, stack, verb string) error {
	id, reason, err := d.Failure(ctx, stack)
	if err != nil {
		reason = err.Error()
	}
	return permanentError("cloudformation_failed", id, "CloudFormation has failed to "+verb+" its stack "+Name(stack), reason)
}

func permanentError(code, logicalID, summary, detail string) error {
	return diag.Diagnostics{{Severity: diag.Error, Code: code, LogicalID: logicalID, Summary: summary, Detail: detail}}
}

// Name returns the name of a stack, given its name or its ID.
func Name(stack string) string {
	if parts := strings.Split(stack, "/"); len(parts) == 3 {
		return parts[1]
	}
	return stack
}
