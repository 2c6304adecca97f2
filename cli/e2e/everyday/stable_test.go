//go:build emulators

package everyday

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
)

// These constants describe the violations of the law that nothing goes on while it can tell that a resource is still deploying.
const (
	invariantInvoked  = "invokes a custom resource while its dependency is still deploying"
	invariantChanged  = "changes an existing resource while its dependency is still deploying"
	invariantReplaced = "deletes a resource while its successor is still deploying"
)

// earlyJudge compares each writing call with what the slow account is still deploying.
type earlyJudge struct {
	// needs has the types that each resource of the app depends on, by logical ID. A call does not show a DependsOn.
	needs map[string][]string
	// written has the subjects of the calls that either create or update.
	written map[string]bool
}

// judge returns the laws that a successful call has broken, each with the resource that was still deploying.
func (j *earlyJudge) judge(c slow.Call, deploying []slow.Rollout) map[string]slow.Rollout {
	broken := map[string]slow.Rollout{}
	subjectType, subject, removes := c.Subject()
	isSubject := func(r slow.Rollout) bool { return r.Type == subjectType && r.ID == subject }
	_, _, part := c.Function()
	changes := j.changesExisting(c)
	for _, r := range deploying {
		switch {
		case part == "invocations":
			if slices.Contains(j.needs[c.Field("LogicalResourceId")], r.Type) && !isExempt(c, r) {
				broken[invariantInvoked] = r
			}
		case isSubject(r):
		case removes && r.New && r.Type == subjectType && !slices.ContainsFunc(deploying, func(r slow.Rollout) bool { return isSubject(r) && r.New }):
			broken[invariantReplaced] = r
		case changes && strings.Contains(string(c.Body), r.Address):
			broken[invariantChanged] = r
		}
	}
	return broken
}

var (
	configuringType = regexp.MustCompile(`^Custom::(CDKBucketDeployment|CrossRegionExport(Reader|Writer)|LogRetention|S3BucketNotifications)$`)
	configuringCall = regexp.MustCompile(`(?i)putParameter|deleteParameter|updateUserPoolClient|createInvalidation`)
)

// isExempt reports whether a custom resource may be invoked early. One does nothing until its bucket is deleted, and the others send no
// request to a distribution.
func isExempt(invocation slow.Call, r slow.Rollout) bool {
	resourceType := invocation.Field("ResourceType")
	configures := configuringType.MatchString(resourceType) || (resourceType == "Custom::AWS" && configuringCall.Match(invocation.Body))
	return resourceType == "Custom::S3AutoDeleteObjects" || (configures && r.Type == slow.Distribution)
}

var (
	updateVerb = regexp.MustCompile(`^(Update|Modify|Delete|Deregister)|^PUT /2015-03-31/`)
	recordKey  = regexp.MustCompile(`<Name>[^<]*</Name>|<Type>[^<]*</Type>`)
)

// upserts has the calls that either create or update, with the field that names their subject.
var upserts = map[string]string{
	"application-autoscaling RegisterScalableTarget": "ResourceId", "application-autoscaling PutScalingPolicy": "PolicyName",
	"monitoring PutMetricAlarm": "AlarmName", "ssm PutParameter": "Name",
}

// changesExisting reports whether a call updates or deletes a resource that an earlier call has created.
func (j *earlyJudge) changesExisting(c slow.Call) bool {
	var key string
	switch field := upserts[c.String()]; {
	case field != "":
		key = c.String() + " " + c.Field(field)
	case c.Service == "route53" && strings.Contains(c.Operation, "/rrset"):
		key = strings.Join(recordKey.FindAllString(string(c.Body), 2), "")
	default:
		return updateVerb.MatchString(c.Operation)
	}
	existed := j.written[key]
	j.written[key] = true
	return existed
}

var word = regexp.MustCompile(`\w+`)

// typesNeeded reads all templates of a cloud assembly. It returns the types that each resource depends on, directly or indirectly. A
// resource depends on each logical ID that its text mentions, and a nested stack on all resources of nested templates.
func typesNeeded(assembly string) map[string][]string {
	type resource struct {
		Type                  string
		Properties, DependsOn json.RawMessage
	}
	all := map[string]resource{}
	var nested []string
	for _, file := range must(filepath.Glob(filepath.Join(assembly, "*.template.json"))) {
		var template struct{ Resources map[string]resource }
		if err := json.Unmarshal(must(os.ReadFile(file)), &template); err != nil {
			panic(err)
		}
		for id, r := range template.Resources {
			all[id] = r
			if strings.HasSuffix(file, ".nested.template.json") {
				nested = append(nested, id)
			}
		}
	}
	needs := map[string][]string{}
	for id := range all {
		seen := map[string]bool{id: true}
		for queue := []string{id}; len(queue) > 0; queue = queue[1:] {
			r := all[queue[0]]
			mentioned := word.FindAllString(string(r.Properties)+string(r.DependsOn), -1)
			if r.Type == "AWS::CloudFormation::Stack" {
				mentioned = append(mentioned, nested...)
			}
			for _, other := range mentioned {
				if dependency, exists := all[other]; exists && !seen[other] {
					seen[other] = true
					needs[id] = append(needs[id], dependency.Type)
					queue = append(queue, other)
				}
			}
		}
	}
	return needs
}
