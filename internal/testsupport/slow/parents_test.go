package slow

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestAParentAcceptsOneWriteAtATime(t *testing.T) {
	const permission = "lambda POST:/2015-03-31/functions/f/policy {}"
	for _, c := range []struct{ first, second, want string }{
		{permission, "lambda DELETE:/2015-03-31/functions/arn%3Aaws%3Alambda%3Ar%3A1%3Afunction%3Af/policy/s ", "concurrent update"},
		{permission, "lambda POST:/2015-03-31/functions/g/policy {}", "accepted"},
		{permission, "lambda GET:/2015-03-31/functions/f/policy ", "accepted"},
		{"apigateway POST:/restapis/a/resources/r {}", "apigateway PUT:/restapis/a/resources/s/methods/GET {}", "concurrent modification"},
		{"apigateway POST:/v2/apis/a/routes {}", "apigateway POST:/v2/apis/a/integrations {}", "concurrent modification"},
		{"appsync POST:/v1/apis/a/types/Query/resolvers {}", "appsync POST:/v1/apis/a/functions {}", "being altered"},
		{"route53 POST:/2013-04-01/hostedzone/Z/rrset ", "route53 POST:/2013-04-01/hostedzone/Z/rrset ", "PriorRequestNotComplete"},
		{`cognito-idp CreateUserPoolClient {"UserPoolId":"p"}`, `cognito-idp UpdateUserPoolClient {"UserPoolId":"p"}`, "Only one request"},
		{`logs PutMetricFilter {"logGroupName":"g"}`, `logs DeleteMetricFilter {"logGroupName":"g"}`, "OperationAborted"},
		{"s3 PUT:/b?policy {}", "s3 PUT:/b?versioning ", "OperationAborted"},
		{"s3 PUT:/b/one ", "s3 PUT:/b/two ", "accepted"},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := &Parents{WriteTime: WriteTime}
			handler := p.Before(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("accepted")) }))
			send := func(call string) string {
				got := httptest.NewRecorder()
				handler.ServeHTTP(got, step{call: call}.request())
				return got.Body.String()
			}
			var first sync.WaitGroup
			first.Go(func() { send(c.first) })
			time.Sleep(WriteTime / 2)
			if got := send(c.second); !strings.Contains(got, c.want) || (len(p.Conflicts()) == 0) != (c.want == "accepted") {
				t.Errorf("%s during %s: the response is %s, want %s", c.second, c.first, got, c.want)
			}
			first.Wait()
			if got := send(c.second); got != "accepted" {
				t.Errorf("%s after %s: the response is %s", c.second, c.first, got)
			}
		})
	}
}
