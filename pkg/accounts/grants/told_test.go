package grants

import "testing"

func TestAnActionThatSeveralTypesLackIsNamedOnce(t *testing.T) {
	got := Told([]Lack{
		{Action: "iam:PassRole", For: "AWS::Glue::Job"},
		{Action: "sqs:TagQueue", For: "AWS::SQS::Queue"},
		{Action: "iam:PassRole", For: "AWS::Pipes::Pipe"},
	})
	if want := "iam:PassRole for AWS::Glue::Job, AWS::Pipes::Pipe; sqs:TagQueue for AWS::SQS::Queue"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
