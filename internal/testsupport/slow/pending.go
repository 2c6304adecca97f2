package slow

import (
	"bytes"
	"regexp"
	"slices"
	"time"
)

// creation describes an AWS resource type whose create call returns before the resource is ready, such as a DynamoDB table.
type creation struct {
	create, read string
	// id returns the name or ID of the new resource.
	id   func(c Call, r *response) string
	time time.Duration
	// ready matches the text in a response that says that the resource is ready.
	ready *regexp.Regexp
	// pending is the status text that responses contain until the resource is ready. It replaces the text that the pattern "ready" matches.
	pending string
	// blockedCalls lists the calls that fail until the resource is ready.
	blockedCalls []string
	// notReadyError is the error that those calls return.
	notReadyError apiError
}

var creations = []creation{
	// A new DynamoDB table takes time to become ACTIVE. The API reference says: "CreateTable is an asynchronous operation".
	{
		create: "dynamodb CreateTable", read: "dynamodb DescribeTable", time: 10 * time.Second,
		id:    func(c Call, _ *response) string { return c.Field("TableName") },
		ready: regexp.MustCompile(`"TableStatus":\s*"ACTIVE"`), pending: `"TableStatus":"CREATING"`,
		blockedCalls:  []string{"dynamodb UpdateTable", "dynamodb UpdateTimeToLive", "dynamodb DeleteTable"},
		notReadyError: apiError{400, "ResourceInUseException", "Attempt to change a resource which is still in use: Table is being created"},
	},
	// A new NAT gateway starts as pending. The API reference of NatGateway says that it "is being created and is not ready to process
	// traffic".
	{
		create: "ec2 CreateNatGateway", read: "ec2 DescribeNatGateways", time: 2 * time.Minute,
		id:    func(_ Call, r *response) string { return element(r.body, "natGatewayId") },
		ready: regexp.MustCompile(`<state>available<`), pending: "<state>pending<",
	},
	// A new RDS instance can't be modified until it is available. The API reference of ModifyDBInstance lists the error
	// InvalidDBInstanceState: "The DB instance isn't in a valid state".
	{
		create: "rds CreateDBInstance", read: "rds DescribeDBInstances", time: 5 * time.Minute,
		id:    func(c Call, _ *response) string { return c.Field("DBInstanceIdentifier") },
		ready: regexp.MustCompile(`<DBInstanceStatus>available<`), pending: "<DBInstanceStatus>creating<",
		blockedCalls:  []string{"rds ModifyDBInstance"},
		notReadyError: apiError{400, "InvalidDBInstanceState", "Database instance is not in available state."},
	},
}

// pending lists the created resources, with the time at which each becomes ready.
type pending []created

type created struct {
	*creation
	id    []byte
	until time.Time
}

func (p *pending) refuse(c Call, now time.Time) *apiError {
	for _, one := range *p {
		if now.Before(one.until) && slices.Contains(one.blockedCalls, c.String()) && bytes.Contains(c.Body, one.id) {
			return &one.notReadyError
		}
	}
	return nil
}

func (p *pending) follow(c Call, r *response, now time.Time) {
	for i, kind := range creations {
		if c.String() == kind.create && r.ok() {
			*p = append(*p, created{&creations[i], []byte(kind.id(c, r)), now.Add(kind.time)})
			r.body = kind.ready.ReplaceAll(r.body, []byte(kind.pending))
		}
	}
	for _, one := range *p {
		if now.Before(one.until) && c.String() == one.read && bytes.Contains(c.Body, one.id) {
			r.body = one.ready.ReplaceAll(r.body, []byte(one.pending))
		}
	}
}
