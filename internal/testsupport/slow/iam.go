package slow

import (
	"cmp"
	"strings"
	"time"
)

// IAMDelay is how long an IAM change takes to propagate to other services. Package eventual defines which calls fail until then, and cites
// its sources. Calls made by a Lambda function's code are also denied. cdkd observed this on AWS with custom resource handlers
// (github.com/go-to-k/cdkd, commits 9bf64d50 and 3dc205f5).
const IAMDelay = 8 * time.Second

// identities tracks the policies of roles, users and groups. IAM refuses to delete an attached policy, or an identity that has an attached
// or inline policy (the API reference of DeleteRole and DeletePolicy).
type identities struct {
	attached map[attachment]bool
	granted  map[string]time.Time // maps each role to the time when it was last given a policy
}

// attachment pairs an identity, such as "Role/name", with the ARN of a managed policy or the name of an inline policy.
type attachment struct{ identity, policy string }

func attachmentOf(c Call) attachment {
	a := attachment{policy: cmp.Or(c.Field("PolicyArn"), c.Field("PolicyName"))}
	for _, kind := range []string{"Role", "User", "Group"} {
		if name := c.Field(kind + "Name"); name != "" {
			a.identity = kind + "/" + name
		}
	}
	return a
}

func (i *identities) refuse(c Call, _ time.Time) *apiError {
	switch c.String() {
	case "iam DeleteRole", "iam DeleteUser", "iam DeleteGroup", "iam DeletePolicy":
		deleted := attachmentOf(c)
		for a := range i.attached {
			if a.policy == deleted.policy {
				return &apiError{409, "DeleteConflict", "Cannot delete a policy attached to entities."}
			}
			if a.identity == deleted.identity {
				return &apiError{409, "DeleteConflict", "Cannot delete entity, must detach all policies first."}
			}
		}
	}
	return nil
}

func (i *identities) follow(c Call, r *response, now time.Time) {
	if c.Service != "iam" || !r.ok() || !strings.HasSuffix(c.Operation, "Policy") {
		return
	}
	a := attachmentOf(c)
	switch {
	case a.identity == "" || a.policy == "":
	case strings.HasPrefix(c.Operation, "Put"), strings.HasPrefix(c.Operation, "Attach"):
		i.attached[a] = true
		if role := c.Field("RoleName"); role != "" {
			i.granted[role] = now
		}
	case strings.HasPrefix(c.Operation, "Delete"), strings.HasPrefix(c.Operation, "Detach"):
		delete(i.attached, a)
	}
}
