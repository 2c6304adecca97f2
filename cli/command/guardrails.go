package command

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// guardrailAdvice is the advice for a request that a service control policy denied. No IAM policy in the account can override such a
// denial.
const guardrailAdvice = "A service control policy of your organization denies this, so more IAM permissions won't help. Ask its administrators " +
	"what it demands. Typical demands are a region, tags, a role path or a permissions boundary; docs/reference/organizations.md says how to meet each."

// deniedByOrganization reports whether an AWS error message says that a service control policy denied the request
// (https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot_access-denied.html).
func deniedByOrganization(message string) bool {
	return strings.Contains(message, "service control policy")
}

// withGuardrailAdvice replaces the suggested next step in each diagnostic that was caused by a service control policy.
func withGuardrailAdvice(list diag.Diagnostics) diag.Diagnostics {
	list = slices.Clone(list)
	for i, d := range list {
		if deniedByOrganization(d.Error()) {
			list[i].Next = guardrailAdvice
		}
	}
	return list
}

// adviseOnGuardrails prints guardrailAdvice once if any operation failed because of a service control policy.
func adviseOnGuardrails(streams *views.Streams, failures []runlog.Event) {
	if slices.ContainsFunc(failures, func(e runlog.Event) bool { return e.Error != nil && deniedByOrganization(e.Error.Message) }) {
		streams.Notice("%s", guardrailAdvice)
	}
}
