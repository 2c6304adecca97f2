package layout

import (
	"slices"
	"strings"
)

// Role is an IAM identity of a control plane.
type Role string

// These are the roles of a control plane. Most are named after the Lambda function that uses them. There are two exceptions:
//   - Responses is the role whose sessions sign the response URLs of custom resources.
//   - Caller stands for any principal that has the IAM policy for callers. Where a key pattern contains {caller}, the principal can access
//     only the keys that have its own ID there.
const (
	Planner     Role = "planner"
	Provisioner Role = "provisioner"
	Publisher   Role = "publisher"
	Janitor     Role = "janitor"
	Trigger     Role = "trigger"
	Rollout     Role = "rollout"
	Responses   Role = "responses"
	Caller      Role = "caller"
)

// Access says what each role may do.
type Access map[Role]Actions

// Actions is a set of S3 actions.
type Actions uint8

// These are the S3 actions. List and ListVersions apply to a whole bucket. The others apply to objects.
const (
	Write Actions = 1 << iota
	Read
	Delete
	ReadVersion
	Multipart
	List
	ListVersions
	DeleteVersion

	readWriteDelete = Read | Write | Delete
	readErase       = Read | Delete | DeleteVersion
)

var iamActions = []struct {
	action Actions
	name   string
}{
	{Write, "s3:PutObject"},
	{Read, "s3:GetObject"},
	{Delete, "s3:DeleteObject"},
	{ReadVersion, "s3:GetObjectVersion"},
	{DeleteVersion, "s3:DeleteObjectVersion"},
	{Multipart, "s3:AbortMultipartUpload"},
	{Multipart, "s3:ListMultipartUploadParts"},
	{List, "s3:ListBucket"},
	{ListVersions, "s3:ListBucketVersions"},
}

// IAM returns the IAM names of the actions, such as "s3:GetObject".
func (a Actions) IAM() []string {
	var names []string
	for _, known := range iamActions {
		if a&known.action != 0 {
			names = append(names, known.name)
		}
	}
	return names
}

// Grant is one statement of a role's policy.
type Grant struct {
	Actions Actions
	// Resources are suffixes to append to the bucket's ARN. A suffix is "" for the bucket itself, or a key with wildcards, such as
	// "/slipway/runs/*".
	Resources []string
}

// Grants returns what a role may do in the bucket, with one grant for each set of actions.
func (b Bucket) Grants(role Role) []Grant {
	var grants []Grant
	for _, e := range table {
		actions := e.Access[role]
		if e.Bucket != b || actions == 0 {
			continue
		}
		i := slices.IndexFunc(grants, func(g Grant) bool { return g.Actions == actions })
		if i < 0 {
			i = len(grants)
			grants = append(grants, Grant{Actions: actions})
		}
		grants[i].Resources = append(grants[i].Resources, e.resource(role))
	}
	return grants
}

// CallerID is the policy variable for the caller's unique ID: "AIDA…" for a user and "AROA…:session" for a role
// (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_variables.html#principaltable).
const CallerID = "${aws:userid}"

func (e *Entry) resource(role Role) string {
	if e.Pattern == "" {
		return ""
	}
	values := make([]string, len(e.pattern.variables))
	for i, v := range e.pattern.variables {
		values[i] = "*"
		if role == Caller && v.name == "caller" {
			values[i] = CallerID
		}
	}
	key := "/" + e.Key(values...)
	if e.IsFolder() {
		return strings.TrimSuffix(key, "*/") + "*" // One "*" covers the whole folder, because IAM's wildcard also matches slashes.
	}
	return key
}
