package resourcetype

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// This file says what a resource does to another one that it names. It lists what is known to be harmless: any other reference may write,
// and any other handler of a custom resource may delete.

// Effect is what a resource does to another one. The effects are in the order of their severity.
type Effect struct {
	Level EffectLevel
	// Verb describes the effect before the other resource's name, such as "consumes from".
	Verb string
}

// EffectLevel orders effects.
type EffectLevel int

// The levels of effects.
const (
	Harmless EffectLevel = iota
	// Permitted means that a policy allows more than reading.
	Permitted
	// Affects means that the resource consumes from the other one or writes into it.
	Affects
	// Deletes means that the resource deletes data there, or is not known not to.
	Deletes
)

var (
	mayWrite  = Effect{Affects, "may write into"}
	writes    = Effect{Affects, "writes into"}
	consumes  = Effect{Affects, "consumes from"}
	mayDelete = Effect{Deletes, "may delete data in"}
)

// IsGuess reports whether an effect is only assumed, because the other resource is given to a handler that we don't know.
func (e Effect) IsGuess() bool { return e == mayDelete }

// passive has the keys below which a resource only reads, shows, matches or passes on what it names. A function needs a policy to use the
// value of a variable, and that policy counts.
var passive = strings.Fields(`AssumeRolePolicyDocument BodyS3Location Code Condition Content DashboardBody DefinitionS3Location Description
	Dimensions Environment EnvironmentVariables EventPattern FilterPolicy Layers Metrics Origins Principal Secrets SourceArn
	SourceBucketNames SourceMarkers Tags UserData`)

// IsPassive reports whether the resources that are named below a key of a type's properties stay as they are.
func IsPassive(typeName, key string) bool {
	facts := Of(typeName)
	ownHandler := IsCustom(typeName) && !facts.ContentOnly
	return IsStack(typeName) || facts.ValueInTemplate || (slices.Contains(passive, key) && !ownHandler)
}

// UsedOnly reports whether a resource stays as it is if its ARN appears in another one's properties. It is a role that is assumed, a key
// that encrypts, a secret or an image that is read, a certificate, a web ACL, or the ID of a stack.
func UsedOnly(service string) bool {
	return slices.Contains([]string{"acm", "cloudformation", "ecr", "iam", "kms", "secretsmanager", "ssm", "wafv2"}, service)
}

// ProvidedByAWS reports whether an ARN with these fields names no resource of a customer, but for example a managed policy, a model, or
// the API that an integration calls. The ARNs of some services never have an account.
func ProvidedByAWS(service, account string) bool {
	if account == "" {
		return !slices.Contains([]string{"apigateway", "route53", "s3"}, service)
	}
	return !texts.IsDigits(account) && account != "*"
}

// Reference is a value in a resource's properties that names another resource.
type Reference struct {
	// Type and Properties are those of the resource that has the value, and Property is the top-level property that it is in.
	Type, Property string
	Properties     map[string]any
	// Service is the other resource's service, if the value is an ARN.
	Service string
	// Preview is the name of the preview that the resource belongs to.
	Preview string
}

// text returns a property as text, or "" if it is not set or not known.
func (r Reference) text(name string) string {
	value, _ := jsonvalue.FormatScalar(r.Properties[name])
	return value
}

// EffectOf returns what a resource does to the one that a reference names.
func EffectOf(r Reference) Effect {
	switch r.Type + " " + r.Property {
	case "AWS::Lambda::EventSourceMapping EventSourceArn":
		return polls(r.Service, r.text("Enabled") == "false")
	case "AWS::Pipes::Pipe Source":
		return polls(r.Service, r.text("DesiredState") == "STOPPED")
	case "AWS::SNS::Subscription TopicArn", "AWS::Logs::SubscriptionFilter LogGroupName", "AWS::Events::Rule EventBusName",
		"AWS::Kinesis::StreamConsumer StreamARN":
		return consumes
	case "AWS::Route53::RecordSet HostedZoneId", "AWS::Route53::RecordSet HostedZoneName":
		return writes
	case "Custom::DeleteExistingRecordSet HostedZoneId":
		return Effect{Deletes, "deletes an existing record in"}
	case "Custom::CDKBucketDeployment DestinationBucketName":
		return deploysFiles(r)
	case "Custom::S3BucketNotifications BucketName":
		if r.text("Managed") == "false" { // The handler then keeps the notifications of other stacks.
			return Effect{Affects, "adds notifications to"}
		}
		return Effect{Deletes, "replaces the notifications of"}
	}
	if IsCustom(r.Type) && r.Property != "ServiceToken" && r.Type != "Custom::S3BucketNotifications" && r.Type != "Custom::CDKBucketDeployment" {
		return mayDelete
	}
	return mayWrite
}

// polls returns the effect of polling a source of the given service. Other readers still get the records of a stream.
func polls(service string, disabled bool) Effect {
	if disabled || slices.Contains([]string{"dynamodb", "kafka", "kinesis", "rds"}, service) {
		return consumes
	}
	return Effect{Deletes, "consumes and deletes the messages of"}
}

// deploysFiles returns the effect of a BucketDeployment. It deletes the other objects below its prefix unless Prune is false, and its
// Delete removes all of them if RetainOnDelete is false. A prefix with the preview's name has only the preview's objects.
func deploysFiles(r Reference) Effect {
	keeps := r.text("Prune") == "false" && (r.Properties["RetainOnDelete"] == nil || r.text("RetainOnDelete") == "true")
	words := "-" + strings.NewReplacer("/", "-", "_", "-", ".", "-").Replace(r.text("DestinationBucketKeyPrefix")) + "-"
	if keeps || strings.Contains(words, "-"+r.Preview+"-") {
		return writes
	}
	return Effect{Deletes, "deletes objects in"}
}

// PlaceIn returns the part of the other resource that a reference concerns, such as the name of a DNS record in its zone. It returns ""
// for most references.
func PlaceIn(r Reference) string {
	switch r.Type {
	case "AWS::Route53::RecordSet":
		return r.text("Name")
	case "Custom::DeleteExistingRecordSet":
		return r.text("RecordName")
	case "Custom::CrossAccountZoneDelegation":
		return r.text("DelegatedZoneName")
	case "Custom::CDKBucketDeployment":
		return r.text("DestinationBucketKeyPrefix")
	case recordSetGroup:
		var names []string
		for _, record := range jsonvalue.Objects(r.Properties["RecordSets"]) {
			if name, known := record["Name"].(string); known {
				names = append(names, name)
			}
		}
		return strings.Join(slices.Compact(names), ", ")
	}
	return ""
}

var (
	consumingAction = lazy.Regexp(`(?i)^(sqs:(ReceiveMessage|DeleteMessage|ChangeMessageVisibility)|\w+:(GetRecords|SubscribeToShard))`)
	readingAction   = lazy.Regexp(`(?i)^([\w-]+:(BatchCheck|BatchGet|ConditionCheck|Describe|Filter|Get|Head|List|Query|Scan|Search|Select)` +
		`|kms:(Decrypt|Encrypt|GenerateDataKey|ReEncrypt|Verify)|es:ESHttp(Get|Head)|iam:PassRole)`)
	loggingAction = lazy.Regexp(`(?i)^logs:(CreateLogGroup|CreateLogStream|PutLogEvents)$`)
)

// EffectOfAction returns what a policy that allows an IAM action, such as s3:GetObject*, lets its holder do with a target. Logging to
// any group that matches a pattern is how a function gets to write its own logs.
func EffectOfAction(action, target string) Effect {
	switch {
	case loggingAction().MatchString(action) && strings.Contains(target, "/*"):
		return Effect{}
	case consumingAction().MatchString(action):
		return Effect{Permitted, "is allowed to consume from"}
	case readingAction().MatchString(action):
		return Effect{}
	}
	return Effect{Permitted, "is allowed to write into"}
}

// OnlyReads reports whether an object in a resource's properties describes an API call that reads, as in the CDK's AwsCustomResource.
func OnlyReads(typeName string, call map[string]any) bool {
	action, _ := call["action"].(string)
	return typeName == "Custom::AWS" && EffectOfAction("any:"+action, "").Level == Harmless
}
