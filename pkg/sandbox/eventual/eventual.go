// Package eventual describes the eventual consistency of AWS services. Shortly after a write, a service may reject a request that
// refers to the new resource, omit the resource from lists, or treat a freed name as taken. The rules are data (rules.go), and each
// cites where the behavior was observed. The sandbox and the proxy in front of emulators apply the rules; they track the recent writes
// and the time themselves.
package eventual

import (
	"fmt"
	"hash/fnv"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// Event is a kind of change to a resource.
type Event string

// These are the kinds of change to a resource that can take time to propagate.
const (
	// Made means that the resource was created.
	Made Event = "made"
	// Granted means that an inline or attached policy changed what the resource may do, or who may access it.
	Granted Event = "granted"
	// Deleted means that the resource was deleted. Its name may not be available yet.
	Deleted Event = "deleted"
)

// News is a recent change to a resource, which may not have propagated yet. Name is the resource's name in the form that NameOf returns.
type News struct {
	Type, Name string
	Event      Event
}

// NameOf extracts a resource name from a name, an ARN or a URL. It returns the part after the last slash or colon, or for a Lambda
// function's ARN the name without its qualifier.
func NameOf(value string) string {
	if !strings.HasPrefix(value, "arn:") && !strings.HasPrefix(value, "https://") {
		return value
	}
	if _, function, ok := strings.Cut(value, ":function:"); ok {
		name, _, _ := strings.Cut(function, ":")
		return name
	}
	return value[strings.LastIndexAny(value, "/:")+1:]
}

// Lag is how long a write may take to become visible to a service.
type Lag struct {
	// Share is the probability of any noticeable delay, from 0 to 1.
	Share float64
	// A delay is uniformly distributed between Least and Most. For one delay in twenty, the upper bound is Longest instead of Most.
	Least, Most, Longest time.Duration
}

// Draw picks a pseudo-random delay for which the change n stays invisible to an AWS service. The same arguments give the same delay.
func (l Lag) Draw(seed uint64, service string, n News) time.Duration {
	chance := func(what string) float64 {
		h := fnv.New64a()
		fmt.Fprintf(h, "%d\x00%s\x00%s\x00%s\x00%s\x00%s", seed, what, service, n.Type, n.Name, n.Event)
		x := h.Sum64() // FNV's high bits vary little between similar inputs, so mix the bits
		x ^= x >> 33
		x *= 0xff51afd7ed558ccd
		x ^= x >> 33
		return float64(x>>11) / (1 << 53)
	}
	if chance("share") >= l.Share {
		return 0
	}
	most := l.Most
	if chance("longer") < 0.05 {
		most = max(l.Longest, l.Most)
	}
	return l.Least + time.Duration(chance("time")*float64(most-l.Least))
}

// Rule describes the error that a service returns when a request depends on a write that has not propagated to that service yet.
type Rule struct {
	// Types lists the CloudFormation resource types whose create or update can fail with this error. A "*" matches the rest of a type's
	// name.
	//
	// Calls lists the API calls that can fail in the same way, such as "states CreateStateMachine". If a service's requests contain no
	// operation name, the entry has the method and path, as in "lambda POST /2015-03-31/functions".
	Types, Calls []string
	// At lists the paths of the properties that refer to the new resource, without list indexes, such as "Target/RoleArn". "*" matches any
	// property. If the service's own API uses a different name for a property, that name is listed too.
	At []string
	// Of is the type of the recently changed resource that the request depends on, such as an IAM role.
	Of string
	// After lists the kinds of change that can cause the error, such as a creation. They are changes to the resource that the request
	// depends on.
	After []Event
	// Behind is true if the recently changed resource is a Lambda function's role, which the request does not mention itself. The
	// properties in At then refer to the function.
	Behind bool
	Lag    Lag
	// Code, Status and Message describe the error. In Message, "{}" is replaced by the new resource's name. A placeholder such as
	// "{LogGroupName}" is replaced by that field of the request.
	Code    string
	Status  int
	Message string
	// Source is where the behavior was observed: a check of github.com/aws/aws-emulator-evaluation-suite, or a web page.
	Source string
}

// Says returns the rule's error message for a request that depends on the recent change n. It fills in the message's placeholders, and uses
// the callback to look up fields of the rejected request.
func (r Rule) Says(n News, field func(name string) string) string {
	return placeholder.ReplaceAllStringFunc(r.Message, func(p string) string {
		if p == "{}" {
			return n.Name
		}
		return field(strings.Trim(p, "{}"))
	})
}

var placeholder = regexp.MustCompile(`\{[A-Za-z]*\}`)

// Service returns the service part of the rule's type names, such as "Lambda".
func (r Rule) Service() string {
	parts := strings.Split(r.Types[0], "::")
	return parts[1]
}

// For returns the rules that apply to creating or updating a resource type.
func For(typeName string) []Rule {
	return matching(func(r Rule) []string { return r.Types }, typeName)
}

// ForCall returns the rules that apply to an API call. A call can have several names, such as its operation, or its method and path. A
// rule applies if its Calls field matches any of the given names.
func ForCall(names ...string) []Rule {
	return matching(func(r Rule) []string { return r.Calls }, names...)
}

func matching(patterns func(Rule) []string, names ...string) []Rule {
	var out []Rule
	for _, r := range rules {
		if slices.ContainsFunc(patterns(r), func(p string) bool { return matchesAny(p, names) }) {
			out = append(out, r)
		}
	}
	return out
}

// matchesAny reports whether pattern matches any of the names. "*" is a wildcard.
func matchesAny(pattern string, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return texts.MatchesWildcards(pattern, name) })
}

// Grant describes a resource type that changes the permissions of other resources. For example, an IAM policy changes the permissions of
// the roles in its "Roles" property. In that example, Type is the policy's CloudFormation type, At is "Roles", and Of is the roles' type.
type Grant struct{ Type, At, Of string }

// GrantsOf returns the ways in which a resource of the given type changes the permissions of other resources.
func GrantsOf(typeName string) []Grant {
	var out []Grant
	for _, g := range grants {
		if g.Type == typeName {
			out = append(out, g)
		}
	}
	return out
}

// Report says that an API call changes a resource. For example, the call "iam CreateRole" creates an IAM role, whose name is in the field
// "RoleName". Of is the resource's CloudFormation type. Member is the request or response field that has the resource's name.
type Report struct {
	Call, Member, Of string
	Event            Event
}

// ReportsOf returns the changes that an API call makes to resources, such as the creation of a role. The names identify the call, as in
// "iam CreateRole" (see ForCall).
func ReportsOf(names ...string) []Report {
	var out []Report
	for _, r := range reports {
		if matchesAny(r.Call, names) {
			out = append(out, r)
		}
	}
	return out
}

// Matters reports whether a change to a resource of the given type can cause eventual consistency errors or outdated reads.
func Matters(typeName string, event Event) bool {
	return event == Made && SeenAfter(typeName).Share > 0 ||
		slices.ContainsFunc(rules, func(r Rule) bool { return r.Of == typeName && slices.Contains(r.After, event) })
}

// SeenAfter returns how long read and list calls may omit a new resource of the given CloudFormation type.
func SeenAfter(typeName string) Lag {
	for _, s := range readDelays {
		if texts.MatchesWildcards(s.types, typeName) {
			return s.lag
		}
	}
	return Lag{}
}

// ListedBy simulates eventual consistency for a list call. It returns a predicate for the CloudFormation types whose new resources the call
// may omit, or nil if there are none. Each argument is a name of the call, such as "iam ListRoles" (see ForCall).
func ListedBy(names ...string) func(typeName string) bool {
	for _, s := range readDelays {
		if matchesAny(s.lists, names) {
			return func(typeName string) bool { return texts.MatchesWildcards(s.types, typeName) }
		}
	}
	return nil
}
