package slow

import (
	"path"
	"strings"
	"time"
)

const (
	// interfaceTime is how long the network interfaces of a deleted function keep its subnets and security groups in use. The
	// check of a function in a VPC in github.com/aws/aws-emulator-evaluation-suite allows for about 20 minutes.
	interfaceTime = 10 * time.Minute
	// addressTime is how long the public addresses of a deleted ECS service keep the internet gateway attached. cdkd measured 5 to
	// 10 minutes for those of an instance (github.com/go-to-k/cdkd, commit 890343e4).
	addressTime = 5 * time.Minute
)

// interfaces are the network interfaces that other services create in a VPC, and release some time after their user is deleted.
type interfaces struct{ users map[string]user }

type user struct {
	request  string // it names the subnets and security groups
	public   bool
	released time.Time // zero until the user is deleted
}

func (n *interfaces) refuse(c Call, now time.Time) *refusal {
	if c.Service != "ec2" {
		return nil
	}
	for _, u := range n.users {
		switch id := c.Field("SubnetId") + c.Field("GroupId"); {
		case !u.released.IsZero() && !now.Before(u.released):
		case u.public && c.Operation == "DetachInternetGateway":
			return &refusal{400, "DependencyViolation", "Network " + c.Field("VpcId") + " has some mapped public address(es). Please unmap those public address(es) before detaching the gateway."}
		case !u.public && (c.Operation == "DeleteSubnet" || c.Operation == "DeleteSecurityGroup") && strings.Contains(u.request, `"`+id+`"`):
			return &refusal{400, "DependencyViolation", "resource " + id + " has a dependent object"}
		}
	}
	return nil
}

func (n *interfaces) follow(c Call, r *response, now time.Time) {
	release := func(name string, after time.Duration) {
		if u, ok := n.users[name]; ok && u.released.IsZero() {
			u.released = now.Add(after)
			n.users[name] = u
		}
	}
	switch method, function, part := c.Function(); {
	case !r.ok():
	case method == "POST" && part == "":
		n.users[function] = user{request: string(c.Body)}
	case method == "DELETE" && part == "":
		release(function, interfaceTime)
	case c.String() == "ecs CreateService" && text(parse(c.Body), "networkConfiguration", "awsvpcConfiguration", "assignPublicIp") == "ENABLED":
		n.users[c.Field("serviceName")] = user{public: true}
	case c.String() == "ecs DeleteService":
		release(path.Base(c.Field("service")), addressTime)
	}
}
