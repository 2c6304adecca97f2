package iampolicy

import (
	"slices"
	"testing"
)

func TestReachesEvaluatesPartlyKnownRequests(t *testing.T) {
	own := []Document{parse(t, `{"Version":"2012-10-17","Statement":[
		{"Effect":"Allow","Action":["sqs:*","dynamodb:*","s3:*"],"Resource":"*"},
		{"Effect":"Allow","Action":"sns:*","Resource":"arn:aws:sns:*:*:web-*"},
		{"Effect":"Allow","Action":"iam:PassRole","Resource":"*","Condition":{"StringEquals":{"iam:PassedToService":["lambda.amazonaws.com"]}}},
		{"Effect":"Allow","Action":"kms:*","Resource":"*","Condition":{"StringEquals":{"aws:ResourceTag/team":"web"}}},
		{"Effect":"Allow","Action":"ssm:*","Resource":"arn:aws:ssm:*:*:parameter/${aws:PrincipalTag/team}/*"},
		{"Effect":"Deny","Action":"sqs:DeleteQueue","Resource":"*"},
		{"Effect":"Deny","Action":"dynamodb:DeleteTable","Resource":"arn:aws:dynamodb:*:111122223333:table/*"},
		{"Effect":"Deny","Action":"s3:DeleteBucket","Resource":"arn:aws:s3:::records"},
		{"Effect":"Deny","Action":"sqs:PurgeQueue","Resource":"*","Condition":{"BoolIfExists":{"aws:MultiFactorAuthPresent":"false"}}},
		{"Effect":"Deny","Action":"sqs:SendMessage","Resource":"*","Condition":{"StringNotEquals":{"aws:RequestedRegion":"eu-west-1"}}}]}`)}
	boundary := parse(t, `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","NotAction":["sqs:TagQueue"],"Resource":"*"}]}`)
	for _, c := range []struct {
		name, action, resource string
		context                map[string][]string
		bounded                bool
		want                   Reach
		by                     string
	}{
		{name: "by a wildcard", action: "sqs:TagQueue", want: Allowed},
		{name: "but not within the boundary", action: "sqs:TagQueue", bounded: true, want: Denied},
		{name: "within the boundary", action: "sqs:CreateQueue", bounded: true, want: Allowed},
		{name: "by no statement", action: "logs:TagResource", want: Denied},
		{name: "denied for all", action: "sqs:DeleteQueue", want: Denied},
		{name: "denied for all of a kind", action: "dynamodb:DeleteTable", want: Denied},
		{name: "denied for another one", action: "s3:DeleteBucket", want: Allowed},
		{name: "denied for this one", action: "s3:DeleteBucket", resource: "arn:aws:s3:::records", want: Denied},
		{name: "for some resource", action: "sns:CreateTopic", want: Allowed},
		{name: "for this resource", action: "sns:CreateTopic", resource: "arn:aws:sns:eu-west-1:1:web-1", want: Allowed},
		{name: "not for this resource", action: "sns:CreateTopic", resource: "arn:aws:sns:eu-west-1:1:api", want: Denied},
		{name: "to a service that is not known", action: "iam:PassRole", want: Depends, by: "iam:PassedToService"},
		{name: "to the service", action: "iam:PassRole", context: map[string][]string{"iam:PassedToService": {"lambda.amazonaws.com"}}, want: Allowed},
		{name: "to another service", action: "iam:PassRole", context: map[string][]string{"iam:PassedToService": {"ec2.amazonaws.com"}}, want: Denied},
		{name: "for what has a tag", action: "kms:DescribeKey", want: Depends, by: "aws:ResourceTag/team"},
		{name: "for a name with a variable", action: "ssm:PutParameter", resource: "arn:aws:ssm:eu-west-1:1:parameter/web/a", want: Depends, by: "aws:PrincipalTag/team"},
		{name: "for a name with a variable that is known", action: "ssm:PutParameter", resource: "arn:aws:ssm:eu-west-1:1:parameter/web/a",
			context: map[string][]string{"aws:PrincipalTag/team": {"web"}}, want: Allowed},
		{name: "denied without a second factor", action: "sqs:PurgeQueue", want: Depends, by: "aws:MultiFactorAuthPresent"},
		{name: "denied without a second factor, which there is none of", action: "sqs:PurgeQueue", context: map[string][]string{"aws:MultiFactorAuthPresent": nil}, want: Denied},
		{name: "in the region", action: "sqs:SendMessage", context: map[string][]string{"aws:RequestedRegion": {"eu-west-1"}}, want: Allowed},
		{name: "in another region", action: "sqs:SendMessage", context: map[string][]string{"aws:RequestedRegion": {"us-east-1"}}, want: Denied},
	} {
		t.Run(c.name, func(t *testing.T) {
			g := Grants{Policies: own}
			if c.bounded {
				g.Boundary = &boundary
			}
			var by []string
			if c.by != "" {
				by = []string{c.by}
			}
			got, keys, err := g.Reaches(Call{Action: c.action, Resource: c.resource, Context: c.context})
			if err != nil || got != c.want || !slices.Equal(keys, by) {
				t.Errorf("%d by %v, %v; want %d by %v", got, keys, err, c.want, by)
			}
		})
	}
}
