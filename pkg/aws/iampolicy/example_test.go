package iampolicy_test

import (
	"fmt"
	"log"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

// An explicit Deny overrides an Allow. A call that no statement matches is denied implicitly.
func ExampleEvaluate() {
	policy, err := iampolicy.Parse([]byte(`{"Version": "2012-10-17", "Statement": [
		{"Sid": "ReadFiles", "Effect": "Allow", "Action": "s3:Get*", "Resource": "arn:aws:s3:::files/*"},
		{"Sid": "HideKeys", "Effect": "Deny", "Action": "s3:*", "Resource": "arn:aws:s3:::files/keys/*"}
	]}`))
	if err != nil {
		log.Fatal(err)
	}

	for _, call := range []iampolicy.Call{
		{Action: "s3:GetObject", Resource: "arn:aws:s3:::files/report.pdf"},
		{Action: "s3:GetObject", Resource: "arn:aws:s3:::files/keys/main"},
		{Action: "s3:PutObject", Resource: "arn:aws:s3:::files/report.pdf"},
	} {
		decision, err := iampolicy.Evaluate(call, policy)
		if err != nil {
			log.Fatal(err)
		}
		statement := "no statement"
		if decision.By != nil {
			statement = decision.By.Sid
		}
		fmt.Printf("%s on %s: allowed=%t (%s)\n", call.Action, call.Resource, decision.Allowed, statement)
	}
	// Output:
	// s3:GetObject on arn:aws:s3:::files/report.pdf: allowed=true (ReadFiles)
	// s3:GetObject on arn:aws:s3:::files/keys/main: allowed=false (HideKeys)
	// s3:PutObject on arn:aws:s3:::files/report.pdf: allowed=false (no statement)
}
