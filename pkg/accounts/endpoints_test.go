package accounts

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/providers/services"
)

func TestTheEndpointOfATypeIsThatOfItsProvider(t *testing.T) {
	want := map[string]string{
		"AWS::SQS::Queue":            "sqs.eu-west-1.amazonaws.com",
		"AWS::IAM::Role":             "iam.amazonaws.com",
		"AWS::Lambda::Function":      "lambda.eu-west-1.amazonaws.com",
		"AWS::Athena::WorkGroup":     "cloudcontrolapi.eu-west-1.amazonaws.com",
		"AWS::S3::Bucket":            "",
		"Custom::Thing":              "",
		"AWS::CloudFormation::Stack": "",
	}

	for typeName, host := range want {
		got := ""
		if endpoint := new(Accounts).Endpoints(t.Context(), "eu-west-1", []string{typeName})[typeName]; endpoint != nil {
			got = endpoint.Host
		}
		if got != host {
			t.Errorf("%s has the endpoint %q, want %q", typeName, got, host)
		}
	}
}

func TestAConfiguredEndpointAppliesToEveryType(t *testing.T) {
	var typeNames []string
	for _, c := range services.Coverage() {
		typeNames = append(typeNames, c.Type)
	}
	a := &Accounts{Base: aws.Config{BaseEndpoint: aws.String("http://aws.invalid:4566")}}

	endpoints := a.Endpoints(t.Context(), "eu-west-1", typeNames)
	if len(endpoints) < len(typeNames)/2 {
		t.Errorf("%d of %d types have an endpoint, want most", len(endpoints), len(typeNames))
	}
	for typeName, endpoint := range endpoints {
		if endpoint.Host != "aws.invalid:4566" {
			t.Errorf("%s has the endpoint %s, want the configured one", typeName, endpoint)
		}
	}
}
