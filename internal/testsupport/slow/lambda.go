package slow

import (
	"bytes"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/sandbox/eventual"
)

// provisioningTime is how long a new Lambda function stays in the Pending state if it is attached to a VPC.
const provisioningTime = 90 * time.Second

// functions tracks the Lambda functions by name. A new function is Pending while Lambda creates its network interfaces, and can't be
// invoked or changed. It becomes Failed if the interfaces can't be created.
// https://docs.aws.amazon.com/lambda/latest/dg/functions-states.html
type functions map[string]function

type function struct {
	role  string
	ready time.Time // when the function stops being Pending; zero for a function outside a VPC
	fails bool
}

// Function splits a Lambda call into its HTTP method, function name and subresource, such as "code". For CreateFunction, the name comes
// from the request body.
func (c Call) Function() (method, name, part string) {
	method, uri, _ := strings.Cut(c.Operation, " ")
	rest, ok := strings.CutPrefix(uri, "/2015-03-31/functions")
	if c.Service != "lambda" || !ok {
		return "", "", ""
	}
	name, part, _ = strings.Cut(strings.TrimPrefix(rest, "/"), "/")
	if name == "" {
		return method, c.Field("FunctionName"), ""
	}
	if plain, err := url.PathUnescape(name); err == nil {
		name = plain
	}
	return method, eventual.NameOf(name), part
}

func (f functions) refuse(c Call, now time.Time) *apiError {
	method, name, part := c.Function()
	if method != "GET" && now.Before(f[name].ready) && slices.Contains([]string{"code", "configuration", "versions", "invocations"}, part) {
		return &apiError{409, "ResourceConflictException", "The operation cannot be performed at this time. The function is currently in the following state: Pending"}
	}
	return nil
}

func (f functions) follow(c Call, r *response, now time.Time) {
	method, name, part := c.Function()
	if name == "" || !r.ok() || part != "" && part != "configuration" {
		return
	}
	known := f[name]
	if role := c.Field("Role"); role != "" {
		known.role = path.Base(role)
	}
	if method == "POST" && at(parse(c.Body), "VpcConfig", "SubnetIds") != nil {
		known.ready, known.fails = now.Add(provisioningTime), bytes.Contains(c.Body, []byte(FailsLate))
	}
	f[name] = known
	if method == "DELETE" {
		delete(f, name)
		return
	}
	answer := parse(r.body)
	configuration, ok := answer["Configuration"].(object)
	if !ok {
		configuration = answer
	}
	if answer == nil {
		return
	}
	// Ignore the state that MiniStack reports. MiniStack changes it in real time, which has no fixed relation to the test's virtual time.
	configuration["State"], configuration["LastUpdateStatus"] = "Active", "Successful"
	switch {
	case now.Before(known.ready):
		configuration["State"], configuration["StateReasonCode"] = "Pending", "Creating"
	case known.fails:
		configuration["State"], configuration["StateReasonCode"] = "Failed", "SubnetOutOfIPAddresses"
		configuration["StateReason"] = "All IP addresses in the subnet are in use."
	}
	r.set(answer)
}
