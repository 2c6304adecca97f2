package resourcetype

import "strings"

// Identity holds type-specific exceptions for package physical, which translates between names, ARNs and physical IDs.
type Identity struct {
	// Discriminator is a property that distinguishes resources whose Facts.IDFrom properties are equal, such as the SetIdentifier of a
	// Route 53 record. If a resource sets this property, its physical ID is the schema's primary identifier.
	Discriminator string
	// Contains is a substring that occurs in every physical ID but never in a name, such as "://" in a queue's URL. An identifier without
	// it is a name, and the resources have to be listed to find the ID for that name.
	Contains string
	// IsQueueURL is true if the physical ID is a URL that ends with the account and the name, as sqs:ListQueues returns it.
	IsQueueURL bool
	// IsRandomARN is true if the physical ID is an ARN with a random suffix.
	IsRandomARN bool
	// ARNHasRevision is true if the ARN ends with the name, ":" and a number.
	ARNHasRevision bool
	// IsPath is true if a name that contains slashes must have a leading slash, as in "/a/b". The ARN omits that leading slash.
	IsPath bool
	// HasAliases is true if the service also accepts an alias for the resource, as KMS does for a key. An alias must not be stored as the
	// physical ID.
	HasAliases bool
	// NotUnique is true if different resources can have the same physical ID, as the inline policies of different roles do.
	NotUnique bool
	// IsRegionSetting is true if the resource is a region-wide setting, such as AWS::ApiGateway::Account. Many stacks may declare it, so
	// none of them owns it.
	IsRegionSetting bool
	// StoredWithoutSource is true if cdkd's physical ID lacks the last part of Facts.IDFrom, so that the files of a stack must lack it too.
	StoredWithoutSource bool
	// FromRef converts the value of Ref to the SDK provider's physical ID, or returns "". It may be nil.
	FromRef func(r Declared, ref string) string
	// ARNTemplate is used instead of the schema's ARN template.
	ARNTemplate string
	// NameInARN converts a resource's name to the form that appears in its ARN. If the function is nil, the name is used unchanged.
	NameInARN func(r Declared, name string) string
}

// Declared is a resource as its template describes it.
type Declared struct {
	Partition, Region, Account string
	// Property returns a property as text, or "" if it is not set or not known.
	Property func(name string) string
}

func lastSegment(id string) string { return id[strings.LastIndexAny(id, ":/")+1:] }

func apiAccountID(Declared, string) string { return "ApiGatewayAccount" }

func graphQLAPIID(_ Declared, ref string) string { return lastSegment(ref) }

func glueTableID(r Declared, ref string) string {
	if strings.Contains(ref, "|") {
		return ""
	}
	return r.Property("DatabaseName") + "|" + ref
}

// webACLID turns name|id|REGIONAL, which Ref returns for a web ACL, back into the web ACL's ARN. It is the inverse of webACLRef.
func webACLID(r Declared, ref string) string {
	parts := strings.Split(ref, "|")
	if len(parts) != 3 {
		return ""
	}
	scope := strings.NewReplacer("CLOUDFRONT", "global", "REGIONAL", "regional").Replace(parts[2])
	return "arn:" + r.Partition + ":wafv2:" + r.Region + ":" + r.Account + ":" + scope + "/webacl/" + parts[0] + "/" + parts[1]
}

func nameWithBus(r Declared, name string) string {
	name = name[strings.LastIndexByte(name, '|')+1:]
	if bus := lastSegment(r.Property("EventBusName")); bus != "" && bus != "default" {
		return bus + "/" + name
	}
	return name
}

func nameWithPath(r Declared, name string) string {
	return strings.TrimPrefix(r.Property("Path"), "/") + name
}

// CanonicalKey returns one spelling for all the ways in which a text can have the name or ID of one resource. IAM and DNS ignore case, and
// so do the services that store a name in lower case. A DNS name may end with a dot, and a hosted zone's ID may have a prefix.
func CanonicalKey(typeName, key string) string {
	switch service := serviceOf(typeName); {
	case Of(typeName).Slots != nil:
		return key // Package slot has normalized it.
	case service == "Route53":
		return strings.NewReplacer(".|", "|", "/hostedzone/", "").Replace(strings.ToLower(key))
	case service == "IAM" || Of(typeName).Name.Lower:
		return strings.ToLower(key)
	}
	return key
}
