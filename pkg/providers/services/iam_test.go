package services

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestIAMGrantsBeforeItRevokes(t *testing.T) {
	// The test scripts end with this error response from IAM. The provider then stops early, so the test need not script the read that
	// follows a successful write.
	stop := xmlError("UnmodifiableEntity")
	managed := updating("AWS::IAM::Role", "r", `{"ManagedPolicyArns": ["old"]}`, `{"ManagedPolicyArns": ["new"]}`)
	runScript(t, managed, "Unmodifiable", exchange{"AttachRolePolicy", "new", ""}, exchange{"DetachRolePolicy", "old", stop})
	// A role at its policy quota can't have the old and the new policy attached at the same time.
	runScript(t, managed, "Unmodifiable",
		exchange{"AttachRolePolicy", "new", xmlError("LimitExceeded")}, exchange{"DetachRolePolicy", "old", ""}, exchange{"AttachRolePolicy", "new", stop})

	inline := func(name string) string {
		return `{"Policies": [{"PolicyName": "` + name + `", "PolicyDocument": {"Statement": []}}]}`
	}
	for _, principal := range []string{"Role", "User", "Group"} {
		put := "Put" + principal + "Policy"
		remove := "Delete" + principal + "Policy"
		runScript(t, updating("AWS::IAM::"+principal, "h", inline("old"), inline("new")), "Unmodifiable", exchange{put, "new", ""}, exchange{remove, "old", stop})
		// IAM treats "old" and "OLD" as the same name.
		runScript(t, updating("AWS::IAM::"+principal, "h", inline("old"), inline("OLD")), "Unmodifiable", exchange{remove, "old", ""}, exchange{put, "OLD", stop})
	}

	policy := func(name string) string {
		return `{"PolicyName": "` + name + `", "Roles": ["r"], "PolicyDocument": {"Statement": []}}`
	}
	runScript(t, updating("AWS::IAM::Policy", "old", policy("old"), policy("new")), "Unmodifiable",
		exchange{"PutRolePolicy", "new", ""}, exchange{"DeleteRolePolicy", "old", stop})
}

func TestAManagedPolicyIsNotDetachedFromOthers(t *testing.T) {
	req := provider.Request{Type: "AWS::IAM::ManagedPolicy", PhysicalID: "arn", Previous: sdktest.Object(`{"Roles": ["ours"]}`)}
	detach := exchange{"DetachRolePolicy", "ours", ""}
	conflict := exchange{"DeletePolicy", "", xmlError("DeleteConflict")}
	runScript(t, req, "still attached to theirs", detach, conflict,
		exchange{"ListEntitiesForPolicy", "", "<PolicyRoles><member><RoleName>theirs</RoleName></member></PolicyRoles>"})
	runScript(t, req, "", detach, conflict, exchange{"ListEntitiesForPolicy", "", ""},
		exchange{"ListPolicyVersions", "", "<Versions><member><VersionId>v1</VersionId></member></Versions>"},
		exchange{"DeletePolicyVersion", "v1", ""}, exchange{"DeletePolicy", "", ""})
}

func TestAnInlinePolicyDoesNotOverwriteSomebodyElses(t *testing.T) {
	req := provider.Request{
		Type: "AWS::IAM::Policy", Guards: provider.Guards{Targets: true},
		Properties: sdktest.Object(`{"PolicyName": "access", "Roles": ["free", "taken"], "PolicyDocument": {"Statement": []}}`),
	}
	runScript(t, req, "already has another policy",
		exchange{"GetRolePolicy", "free", xmlError("NoSuchEntity")},
		exchange{"GetRolePolicy", "taken", `<PolicyDocument>{"Statement": [{"Effect": "Allow"}]}</PolicyDocument>`})
}
