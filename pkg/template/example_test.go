package template_test

import (
	"fmt"
	"log"

	"github.com/slipway-cdk/slipway/pkg/template"
)

// A resource depends on the resources that it refers to, and on those in its DependsOn.
func ExampleDependencies() {
	t, err := template.Parse([]byte(`{"Resources": {
		"Topic": {"Type": "AWS::SNS::Topic"},
		"Queue": {"Type": "AWS::SQS::Queue"},
		"Subscription": {"Type": "AWS::SNS::Subscription", "Properties": {
			"Protocol": "sqs",
			"Endpoint": {"Fn::GetAtt": ["Queue", "Arn"]},
			"TopicArn": {"Ref": "Topic"}
		}}
	}}`))
	if err != nil {
		log.Fatal(err)
	}

	// The second argument has the values of the template's conditions. This template has none.
	for _, ref := range template.Dependencies(t, nil)["Subscription"] {
		fmt.Printf("%s, because of %s\n", ref.Target, ref.Path)
	}
	// Output:
	// Queue, because of Properties.Endpoint.Fn::GetAtt
	// Topic, because of Properties.TopicArn.Ref
}

// Validate finds errors in a parsed template, such as a reference without a target.
func ExampleValidate() {
	t, err := template.Parse([]byte(`{"Resources": {
		"Topic": {"Type": "AWS::SNS::Topic"},
		"Subscription": {"Type": "AWS::SNS::Subscription", "Properties": {"TopicArn": {"Ref": "Topics"}}}
	}}`))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(template.Validate(t).Error())
	// Output: Subscription Properties.TopicArn.Ref: nothing in the template is called Topics: did you mean Topic?
}
