package sns

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

func TestAnEmptyListOfTagsDoesNotProveThatATopicExists(t *testing.T) {
	for _, exists := range []bool{true, false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			action := r.FormValue("Action")
			if action != "ListTagsForResource" && !exists {
				http.Error(w, "<ErrorResponse><Error><Code>NotFound</Code></Error></ErrorResponse>", http.StatusNotFound)
				return
			}
			fmt.Fprintf(w, "<Response><%sResult/></Response>", action)
		}))
		t.Cleanup(server.Close)
		c := &call{Client: sns.NewFromConfig(aws.Config{Region: "eu-west-1", BaseEndpoint: &server.URL})}
		found, err := findTopic(t.Context(), c)
		if (found.ID != "") != exists || (awscall.Code(err) == "NotFound") == exists {
			t.Errorf("got %+v, %v; want the topic to exist: %v", found, err, exists)
		}
	}
}
