//go:build emulators

package everyday

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
	"github.com/slipway-cdk/slipway/internal/testsupport/standins/cloudcontrol"
)

type object = map[string]any

// standIns simulates code that these tests don't run: Cloud Control's handlers and custom resource handlers.
type standIns struct {
	*account
	// types is the set of resource types that these fakes have handled in place of the emulator.
	types map[string]bool
	// cloud is the stand-in for Cloud Control. It is opened on first use.
	cloud *cloudcontrol.StandIn
	// emulatedCloud leaves Cloud Control to the emulator, which knows the resources that its CloudFormation has created.
	emulatedCloud bool
	// handled has the logical ID of each custom resource whose handler was invoked.
	handled []string
}

func newStandIns(a *account) standIns {
	return standIns{account: a, types: map[string]bool{}}
}

func (s *standIns) list() []string {
	if s.cloud == nil {
		return nil
	}
	var out []string
	for _, r := range must(s.cloud.List()) {
		out = append(out, "cloudcontrolapi "+r.Type+" "+r.Identifier)
	}
	return out
}

// serve answers the call with a fake response if this type simulates that API, and reports whether it did.
func (s *standIns) serve(w http.ResponseWriter, r *http.Request, c slow.Call) bool {
	switch _, function, part := c.Function(); {
	case part == "invocations":
		s.handle(w, c, function)
	case c.String() == "ssm GetParameter" && c.Field("Name") == foreignParameter && len(s.writes) == 0:
		// Until the deploy's first write, pretend that this SSM parameter does not exist. Some app versions are meant to fail because they
		// reuse its name. They must fail during the deploy, and not in the planner's check for name conflicts.
		faultproxy.Refuse(w, r, c.Body, http.StatusBadRequest, "ParameterNotFound", "")
	case c.String() == "sts GetCallerIdentity":
		fmt.Fprintf(w, `<GetCallerIdentityResponse><GetCallerIdentityResult><Account>%s</Account><UserId>AROA:test</UserId>
			<Arn>arn:aws:sts::%[1]s:assumed-role/%s/test</Arn></GetCallerIdentityResult></GetCallerIdentityResponse>`, s.id, deployer)
	case c.Service == "cloudcontrolapi" && !s.emulatedCloud:
		s.slow.ServeFrom(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if err := s.control(w, r, c); err != nil {
				faultproxy.Refuse(w, r, c.Body, http.StatusBadRequest, "InvalidRequestException", err.Error())
			}
		}), w, r)
	default:
		return false
	}
	return true
}

// handle acts as the handler of every custom resource. It does no work. Like a real handler, it fails until its role's policy has
// propagated.
func (s *standIns) handle(w http.ResponseWriter, c slow.Call, function string) {
	s.types[c.Field("ResourceType")] = true
	s.handled = append(s.handled, c.Field("LogicalResourceId"))
	response := object{
		"Status": "SUCCESS", "PhysicalResourceId": cmp.Or(c.Field("PhysicalResourceId"), c.Field("LogicalResourceId")),
		"StackId": c.Field("StackId"), "RequestId": c.Field("RequestId"), "LogicalResourceId": c.Field("LogicalResourceId"),
	}
	if s.slow.AwaitsPolicy(function) {
		response["Status"], response["Reason"] = "FAILED", "Command returned non-zero exit status 1."
	}
	// Write the response with the test's own S3 client instead of the presigned URL. The URL was signed in virtual time, which is in the
	// future, so the emulators would reject it.
	bucket, key, _ := strings.Cut(must(url.Parse(c.Field("ResponseURL"))).Path[1:], "/")
	must(s.s3().PutObject(s.t.Context(), &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: bytes.NewReader(must(json.Marshal(response)))}))
	_, _ = w.Write([]byte("null")) // writing to a ResponseRecorder can't fail
}

// control passes a call to the fake Cloud Control API.
func (s *standIns) control(w http.ResponseWriter, r *http.Request, c slow.Call) error {
	if s.cloud == nil {
		s.cloud = must(cloudcontrol.Open(s.t, s.plain, s.clock))
	}
	if c.Operation == "CreateResource" {
		s.types[c.Field("TypeName")] = true
	}
	return s.cloud.Serve(w, r, cloudcontrol.Call{Operation: c.Operation, TypeName: c.Field("TypeName"), Identifier: c.Field("Identifier"), Body: c.Body})
}

func failure[T any](_ T, err error) error { return err }

func (s *standIns) served() []string { return slices.Sorted(maps.Keys(s.types)) }
