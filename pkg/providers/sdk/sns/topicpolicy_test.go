package sns

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
)

func TestTheDefaultIDMeansNoPolicyUnlessTheTemplateHasIt(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `<Response><GetTopicAttributesResult><Attributes><entry><key>Policy</key><value>{"Id": %q}</value></entry></Attributes>
			</GetTopicAttributesResult></Response>`, defaultPolicyID)
	}))
	t.Cleanup(server.Close)
	for _, c := range []struct {
		declared any
		exists   bool
	}{
		{map[string]any{"Id": defaultPolicyID}, true},
		{`{"Id": "` + defaultPolicyID + `"}`, true},
		{map[string]any{"Id": "own"}, false},
		{nil, false},
	} {
		read := &call{Client: sns.NewFromConfig(aws.Config{Region: "eu-west-1", BaseEndpoint: &server.URL})}
		read.PhysicalID = "arn:aws:sns:eu-west-1:111111111111:news"
		read.Properties = map[string]any{"PolicyDocument": c.declared}
		if _, err := topicPolicy().Read(t.Context(), read); (err == nil) != c.exists {
			t.Errorf("with the document %v, the read returns %v; want the policy to exist: %t", c.declared, err, c.exists)
		}
	}
}
