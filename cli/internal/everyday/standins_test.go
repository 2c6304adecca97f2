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

	"github.com/slipway-cdk/slipway/cli/internal/everyday/slow"
	"github.com/slipway-cdk/slipway/internal/testsupport/standins/cloudcontrol"
	"github.com/slipway-cdk/slipway/pkg/emulators/faultproxy"
)

type object = map[string]any

// standIns answer for code that is not run here: Cloud Control's handlers, and the handlers of custom resources.
type standIns struct {
	*account
	// types are the resource types that a stand-in has served.
	types map[string]bool
	// cloud is Cloud Control. It is opened at the first call.
	cloud *cloudcontrol.StandIn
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

// serve reports whether it has answered the call.
func (s *standIns) serve(w http.ResponseWriter, r *http.Request, c slow.Call) bool {
	switch _, function, part := c.Function(); {
	case part == "invocations":
		s.handle(w, c, function)
	case c.String() == "ssm GetParameter" && c.Field("Name") == foreignParameter && len(s.writes) == 0:
		// The failing versions need a name that is taken only after the plan has checked it.
		faultproxy.Refuse(w, r, c.Body, http.StatusBadRequest, "ParameterNotFound", "")
	case c.String() == "sts GetCallerIdentity":
		fmt.Fprintf(w, `<GetCallerIdentityResponse><GetCallerIdentityResult><Account>%s</Account><UserId>AROA:test</UserId>
			<Arn>arn:aws:sts::%[1]s:assumed-role/%s/test</Arn></GetCallerIdentityResult></GetCallerIdentityResponse>`, s.id, deployer)
	case c.Service == "cloudcontrolapi":
		if err := s.control(w, r, c); err != nil {
			faultproxy.Refuse(w, r, c.Body, http.StatusBadRequest, "InvalidRequestException", err.Error())
		}
	default:
		return false
	}
	return true
}

// handle is the handler of every custom resource. It does nothing, but fails as a real one does while its policy is not in force.
func (s *standIns) handle(w http.ResponseWriter, c slow.Call, function string) {
	s.types[c.Field("ResourceType")] = true
	response := object{
		"Status": "SUCCESS", "PhysicalResourceId": cmp.Or(c.Field("PhysicalResourceId"), c.Field("LogicalResourceId")),
		"StackId": c.Field("StackId"), "RequestId": c.Field("RequestId"), "LogicalResourceId": c.Field("LogicalResourceId"),
	}
	if s.slow.AwaitsPolicy(function) {
		response["Status"], response["Reason"] = "FAILED", "Command returned non-zero exit status 1."
	}
	// The emulators would reject the presigned URL itself, which is signed in the future.
	bucket, key, _ := strings.Cut(must(url.Parse(c.Field("ResponseURL"))).Path[1:], "/")
	must(s.s3().PutObject(s.t.Context(), &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: bytes.NewReader(must(json.Marshal(response)))}))
	_, _ = w.Write([]byte("null")) // it is a recorder
}

// control passes a call to the stand-in for Cloud Control.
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
