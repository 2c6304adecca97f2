package assetstore

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

const (
	account = "111122223333"
	region  = "eu-west-1"
)

func table(to Storage) Redirect {
	return NewRedirect([]assembly.Asset{
		{ID: "code", Kind: assembly.AssetFile, Destinations: []assembly.Destination{
			{ID: "here", Bucket: "cdk-hnb659fds-assets-${AWS::AccountId}-${AWS::Region}", Key: "a.zip", AssumeRoleARN: "arn:x"},
			{ID: "there", Bucket: "cdk-hnb659fds-assets-" + account + "-us-east-1", Key: "a.zip", Region: "us-east-1"},
		}},
		{ID: "server", Kind: assembly.AssetImage, Destinations: []assembly.Destination{{ID: "here", Repository: "cdk-hnb659fds-container-assets-" + account + "-" + region, Tag: "t"}}},
		{ID: "mine", Kind: assembly.AssetFile, Destinations: []assembly.Destination{{ID: "here", Bucket: "chosen", Key: "b.zip"}}},
	}, account, region, to)
}

var own = Storage{Bucket: "own-bucket", Repository: "own-repository"}

func TestReferencesFollowTheAssetsHoweverTheyAreSpelled(t *testing.T) {
	for name, c := range map[string][2]string{
		"a text":              {`"cdk-hnb659fds-assets-111122223333-eu-west-1"`, `"own-bucket"`},
		"Fn::Sub":             {`{"Fn::Sub": "cdk-hnb659fds-assets-${AWS::AccountId}-${AWS::Region}"}`, `{"Fn::Sub": "own-bucket"}`},
		"half of each":        {`{"Fn::Sub": "x/cdk-hnb659fds-assets-111122223333-${AWS::Region}/y"}`, `{"Fn::Sub": "x/own-bucket/y"}`},
		"an image":            {`{"Fn::Sub": "111122223333.dkr.ecr.eu-west-1.${AWS::URLSuffix}/cdk-hnb659fds-container-assets-111122223333-eu-west-1:t"}`, `{"Fn::Sub": "111122223333.dkr.ecr.eu-west-1.${AWS::URLSuffix}/own-repository:t"}`},
		"the name of a host":  {`"https://cdk-hnb659fds-assets-111122223333-eu-west-1.s3.amazonaws.com/a"`, `"https://own-bucket.s3.amazonaws.com/a"`},
		"Fn::Join":            {`{"Fn::Join": ["", ["arn:cdk-hnb659fds-assets-", {"Ref": "AWS::AccountId"}, "-", {"Ref": "AWS::Region"}, "/*"]]}`, `{"Fn::Join": ["", ["arn:own-bucket/*"]]}`},
		"Fn::Join to its end": {`{"Fn::Join": ["", ["arn:cdk-hnb659fds-assets-111122223333-", {"Ref": "AWS::Region"}]]}`, `{"Fn::Join": ["", ["arn:own-bucket"]]}`},
		"Fn::Join goes on":    {`{"Fn::Join": ["", ["cdk-hnb659fds-assets-", {"Ref": "AWS::AccountId"}, "-eu-west-1", {"Ref": "X"}]]}`, `{"Fn::Join": ["", ["own-bucket", {"Ref": "X"}]]}`},
		"another region":      {`"cdk-hnb659fds-assets-111122223333-us-east-1"`, ""},
		"a longer region":     {`"cdk-hnb659fds-assets-111122223333-eu-west-10"`, ""},
		"a longer name":       {`"my-cdk-hnb659fds-assets-111122223333-eu-west-1"`, ""},
		"another qualifier":   {`"cdk-other-assets-111122223333-eu-west-1"`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			want := c[1]
			if want == "" {
				want = c[0]
			}
			got, err := table(own).Template([]byte(`{"A": ` + c[0] + `}`))
			if err != nil || string(got) != `{"A": `+want+`}` || !json.Valid(got) {
				t.Errorf("%s, %v, want %s", got, err, want)
			}
		})
	}
}

func TestAReferenceThatCannotBeRedirectedIsRejected(t *testing.T) {
	for _, body := range []string{
		`{"Fn::Sub": "cdk-hnb659fds-assets-${Account}-eu-west-1"}`,
		`{"Fn::Join": ["-", ["cdk-hnb659fds-assets-", {"Ref": "Where"}]]}`,
	} {
		if got, err := table(own).Template([]byte(body)); err == nil || !strings.Contains(err.Error(), "can't be redirected") {
			t.Errorf("got %s: %v; want an error that the reference can't be redirected", got, err)
		}
	}
}

func TestDestinationsAreThoseOfTheTemplates(t *testing.T) {
	assets := []assembly.Asset{{ID: "code", Destinations: []assembly.Destination{
		{ID: "here", Bucket: "cdk-hnb659fds-assets-${AWS::AccountId}-${AWS::Region}", Key: "a.zip", AssumeRoleARN: "arn:x"},
		{ID: "there", Bucket: "cdk-hnb659fds-assets-" + account + "-us-east-1", Key: "a.zip", Region: "us-east-1"},
	}}}
	got := table(own).Assets(assets)
	want := []assembly.Destination{{ID: "here", Bucket: "own-bucket", Key: "a.zip"}, assets[0].Destinations[1]}
	if diff := cmp.Diff(want, got[0].Destinations); diff != "" {
		t.Errorf("mismatch (-want +got):\n%s", diff)
	}
	if assets[0].Destinations[0].Bucket == "own-bucket" {
		t.Error("the app's own assets have changed")
	}
	if got := table(Storage{}).Assets(assets); cmp.Diff(assets, got) != "" {
		t.Errorf("without storage of one's own: %v", got)
	}
}
