package slow

import (
	"path"
	"strings"
	"time"
)

const (
	// interfaceTime is how long the network interfaces of a deleted function keep its subnets and security groups in use. The VPC function
	// test in github.com/aws/aws-emulator-evaluation-suite allows about 20 minutes for this.
	interfaceTime = 10 * time.Minute
	// addressTime is how long the public IP addresses of a deleted ECS service prevent the internet gateway from being detached. cdkd measured
	// 5 to 10 minutes for the addresses of an EC2 instance (github.com/go-to-k/cdkd, commit 890343e4).
	addressTime = 5 * time.Minute
)

// interfaces tracks the network interfaces that other services create in a VPC. An interface is released some time after the resource that
// uses it is deleted.
type interfaces struct{ users map[string]user }

type user struct {
	// request is the request that created the resource. It contains the IDs of the resource's subnets and security groups.
	request string
	public  bool
	// released is the time at which the resource's network interfaces are released. It is zero until the resource is deleted.
	released time.Time
}

func (n *interfaces) refuse(c Call, now time.Time) *apiError {
	if c.Service != "ec2" {
		return nil
	}
	for _, u := range n.users {
		switch id := c.Field("SubnetId") + c.Field("GroupId"); {
		case !u.released.IsZero() && !now.Before(u.released):
		case u.public && c.Operation == "DetachInternetGateway":
			return &apiError{400, "DependencyViolation", "Network " + c.Field("VpcId") + " has some mapped public address(es). Please unmap those public address(es) before detaching the gateway."}
		case !u.public && (c.Operation == "DeleteSubnet" || c.Operation == "DeleteSecurityGroup") && strings.Contains(u.request, `"`+id+`"`):
			return &apiError{400, "DependencyViolation", "resource " + id + " has a dependent object"}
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
