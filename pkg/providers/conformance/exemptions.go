package conformance

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// exemption says why some resource types can't obey one of the rules for providers that laws.go defines. docs/maintainers/provider-laws.md lists all
// exemptions.
type exemption struct {
	law law
	// types lists the exempt resource types, separated by spaces and without the "AWS::" prefix. The field "subjects" lists the properties
	// or API operations that may break the provider rule, also separated by spaces (see violation.subject).
	types, subjects string
	reason          string
}

func exempt(l law, typeName, subject string) bool {
	return slices.ContainsFunc(exemptions, func(e exemption) bool {
		return e.law == l && slices.Contains(strings.Fields(e.types), strings.TrimPrefix(typeName, "AWS::")) &&
			slices.Contains(strings.Fields(e.subjects), subject)
	})
}

var exemptions = append(collections.Map(resourcetype.Resends, func(r resourcetype.Resend) exemption {
	return exemption{onlyWhatChanged, r.Types, r.Sends, r.Reason}
}), otherExemptions...)

var otherExemptions = []exemption{
	{onlyWhatChanged, "SQS::Queue", "SqsManagedSseEnabled", "A KMS key turns it off, so a queue that loses its key would have no encryption."},
	{onlyWhatChanged, "StepFunctions::StateMachine", "DefinitionSubstitutions", "They are a part of the definition, which is sent whole."},
	{changesApplied, "StepFunctions::StateMachine", "DefinitionS3Location", "A read does not download the object to compare the definition with it."},

	{
		foreignUntouched, "Lambda::LayerVersion Lambda::Version", "create",
		"A version has no tags. After an unknown outcome, an equal version that was there before is taken for the one that was published.",
	},

	{noHiddenDestruction, "EC2::VPNGatewayRoutePropagation", "DisableVgwRoutePropagation", "The old gateway stops propagating after the new one has begun."},
	{noHiddenDestruction, "IAM::Policy", "DeleteRolePolicy DeleteUserPolicy DeleteGroupPolicy", "A renamed policy is deleted under its old name after it is put under the new one."},
	{noHiddenDestruction, "Scheduler::Schedule", "DeleteSchedule", "The API can't move a schedule, so it is created in the new group and then deleted in the old one."},

	{grantBeforeRevoke, "IAM::InstanceProfile", "Roles", "A profile has room for one role."},
}
