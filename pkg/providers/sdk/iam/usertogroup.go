package iam

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/attachments"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// userToGroupAddition adds users to a group. Its physical ID is its logical ID, as in cdkd, a tool whose state format Slipway shares.
func userToGroupAddition() sdk.Kind[*iam.Client] {
	return attachments.Set[*iam.Client]{
		Type: "AWS::IAM::UserToGroupAddition", Parent: "GroupName", Items: "Users", IgnoreCase: true,
		Errors: errorKinds, ID: func(c *call) string { return c.LogicalID }, List: listGroupUsers,
		Attach: func(ctx context.Context, c *call, group, user string) error {
			return sdk.Err(c.Client.AddUserToGroup(ctx, &iam.AddUserToGroupInput{GroupName: &group, UserName: &user}))
		},
		Detach: func(ctx context.Context, c *call, group, user string) error {
			return sdk.Err(c.Client.RemoveUserFromGroup(ctx, &iam.RemoveUserFromGroupInput{GroupName: &group, UserName: &user}))
		},
	}.Kind()
}

func listGroupUsers(ctx context.Context, c *call, group string, _ []string) (names []string, err error) {
	for pages := iam.NewGetGroupPaginator(c.Client, &iam.GetGroupInput{GroupName: &group}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, user := range page.Users {
			names = append(names, aws.ToString(user.UserName))
		}
	}
	return names, nil
}
