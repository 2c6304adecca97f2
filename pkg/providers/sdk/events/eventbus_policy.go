package events

import (
	"context"
	"reflect"

	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge/types"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// PutPermission replaces all statements of a bus if it is sent a policy, and has no condition. It would lose a statement that somebody else
// has added since the read. So an update writes single statements wherever the API has a form for them.

func putPolicy(ctx context.Context, c *call) error {
	if c.Previous == nil {
		return putWholePolicy(ctx, c, c.Properties["Policy"])
	}

	out, err := c.Client.DescribeEventBus(ctx, &eventbridge.DescribeEventBusInput{Name: &c.PhysicalID})
	if err != nil {
		return err
	}
	live := sdk.ParseDocument(out.Policy)
	keeping, unclear := c.KeepingLinks(ctx, map[string]any{"Policy": live})
	if len(unclear) > 0 {
		c.NotInForce(*provider.UnclearItems(unclear))
	}

	wanted := keeping.Properties["Policy"]
	added, removed, possible := statementChanges(live, wanted, *busARN(c))
	if !possible {
		return putWholePolicy(ctx, c, wanted)
	}
	for _, in := range added {
		in.EventBusName = &c.PhysicalID
		if _, err := c.Client.PutPermission(ctx, in); err != nil {
			return err
		}
	}
	for _, id := range removed {
		_, err := c.Client.RemovePermission(ctx, &eventbridge.RemovePermissionInput{EventBusName: &c.PhysicalID, StatementId: &id})
		if err := errorKinds.Unless(err, provider.KindNotFound); err != nil {
			return err
		}
	}
	return nil
}

func putWholePolicy(ctx context.Context, c *call, document any) error {
	if document == nil {
		_, err := c.Client.RemovePermission(ctx, &eventbridge.RemovePermissionInput{EventBusName: &c.PhysicalID, RemoveAllPermissions: true})
		if errorKinds.IsKind(err, provider.KindNotFound) { // NotFound may refer to the policy or to the bus itself.
			_, err = c.Client.DescribeEventBus(ctx, &eventbridge.DescribeEventBusInput{Name: &c.PhysicalID})
		}
		return err
	}

	policy, err := sdk.Document(document)
	if err != nil {
		return err
	}
	_, err = c.Client.PutPermission(ctx, &eventbridge.PutPermissionInput{EventBusName: &c.PhysicalID, Policy: &policy})
	return err
}

// statementChanges returns the requests for single statements that turn one policy into another. possible is false if there are none.
func statementChanges(live, wanted any, bus string) (added []*eventbridge.PutPermissionInput, removed []string, possible bool) {
	before, named := statementsByID(live)
	after, alsoNamed := statementsByID(wanted)
	if !named || !alsoNamed {
		return nil, nil, false
	}

	for _, id := range collections.UnionKeys(before, after) {
		switch {
		case after[id] == nil:
			removed = append(removed, id)
		case !jsonvalue.Equal(before[id], after[id]):
			in := singleStatement(after[id], bus)
			if in == nil {
				return nil, nil, false
			}
			added = append(added, in)
		}
	}
	return added, removed, true
}

// statementsByID returns the statements of a policy, which may be nil. named is false unless each has a Sid of its own.
func statementsByID(policy any) (byID map[string]map[string]any, named bool) {
	byID = map[string]map[string]any{}
	if _, isDocument := policy.(map[string]any); !isDocument {
		return byID, policy == nil
	}

	statements := sdk.Dig(policy, "Statement")
	list, isList := statements.([]any)
	if !isList {
		list = []any{statements}
	}
	for _, item := range list {
		statement, _ := item.(map[string]any)
		id := sdk.Text(statement["Sid"])
		if id == "" || byID[id] != nil {
			return nil, false
		}
		byID[id] = statement
	}
	return byID, true
}

// accountRoot matches the principal that EventBridge writes for an account.
var accountRoot = lazy.Regexp(`^arn:[\w-]+:iam::(\d{12}):root$`)

// singleStatement returns the request from which EventBridge builds exactly a statement, or nil if there is none.
func singleStatement(statement map[string]any, bus string) *eventbridge.PutPermissionInput {
	in := &eventbridge.PutPermissionInput{StatementId: new(sdk.Text(statement["Sid"])), Action: new("events:PutEvents"), Principal: new("*")}
	built := map[string]any{"Sid": *in.StatementId, "Effect": "Allow", "Action": *in.Action, "Principal": "*", "Resource": bus}

	if root := accountRoot().FindStringSubmatch(sdk.Text(sdk.Dig(statement, "Principal/AWS"))); root != nil {
		in.Principal = &root[1]
		built["Principal"] = map[string]any{"AWS": root[0]}
	}
	if organization := sdk.Text(sdk.Dig(statement, "Condition/StringEquals/aws:PrincipalOrgID")); organization != "" {
		in.Condition = &types.Condition{Type: new("StringEquals"), Key: new("aws:PrincipalOrgID"), Value: &organization}
		built["Condition"] = map[string]any{"StringEquals": map[string]any{"aws:PrincipalOrgID": organization}}
	}

	if !reflect.DeepEqual(built, statement) {
		return nil
	}
	return in
}
