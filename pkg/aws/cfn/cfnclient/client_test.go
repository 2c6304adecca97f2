package cfnclient

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	sdk "github.com/aws/aws-sdk-go-v2/service/cloudformation"
)

func TestFailureReadsTheEventsBackToTheStartOfTheOperation(t *testing.T) {
	event := func(id, status, reason string) string {
		return fmt.Sprintf("<member><StackId>App</StackId><LogicalResourceId>%[1]s</LogicalResourceId><PhysicalResourceId>%[1]s</PhysicalResourceId>"+
			"<ResourceStatus>%s</ResourceStatus><ResourceStatusReason>%s</ResourceStatusReason></member>", id, status, reason)
	}
	pages := map[string]struct{ events, next string }{
		"":       {event("App", "UPDATE_ROLLBACK_COMPLETE", "") + event("Topic", "UPDATE_FAILED", "Resource update cancelled"), "second"},
		"second": {event("Queue", "UPDATE_FAILED", "Access denied") + event("App", "UPDATE_IN_PROGRESS", "User Initiated"), "third"},
		"third":  {event("Bucket", "CREATE_FAILED", "An earlier operation failed"), ""},
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		page := pages[r.FormValue("NextToken")]
		fmt.Fprintf(w, "<DescribeStackEventsResponse><DescribeStackEventsResult><StackEvents>%s</StackEvents><NextToken>%s</NextToken>"+
			"</DescribeStackEventsResult></DescribeStackEventsResponse>", page.events, page.next)
	}))
	defer server.Close()

	c := Client{API: sdk.New(sdk.Options{Region: "us-east-1", BaseEndpoint: &server.URL})}
	logicalID, reason, err := c.Failure(t.Context(), "App")
	if err != nil || logicalID != "Queue" || reason != "Access denied" {
		t.Errorf(`Failure returned %q, %q and %v, want "Queue" and "Access denied"`, logicalID, reason, err)
	}
}
