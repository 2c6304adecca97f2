package sandbox

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// Some of the CDK's custom resource handlers remove the contents of a store. The sandbox does what their code does (aws-cdk-lib 2.278,
// custom-resource-handlers/dist). Tests judge the planner by these rules, so they must not use the planner's facts about these types.
const (
	autoDeleteObjectsType = "Custom::S3AutoDeleteObjects"
	autoDeleteImagesType  = "Custom::ECRAutoDeleteImages"
	bucketDeploymentType  = "Custom::CDKBucketDeployment"
	logRetentionType      = "Custom::LogRetention"

	autoDeleteObjectsTag = "aws-cdk:auto-delete-objects"
	autoDeleteImagesTag  = "aws-cdk:auto-delete-images"
	deploymentOwnerTag   = "aws-cdk:cr-owned"
)

// The sandbox refuses to delete the handler of a custom resource, to show a wrong order of deletes. Lambda does not, and the custom
// resources that remove contents get no Delete while their store stays. So these do not keep their handler from being deleted.

// endsWithHandler reports whether a custom resource has nothing that exists without its handler.
func endsWithHandler(typeName string) bool {
	return typeName == autoDeleteObjectsType || typeName == autoDeleteImagesType
}

// outlivesHandler reports whether a custom resource stays when its handler is deleted.
func outlivesHandler(typeName string) bool {
	return typeName == bucketDeploymentType || typeName == logRetentionType
}

// autoDeletedStore returns the name of the bucket or repository of an auto-delete custom resource, and "" for any other type.
func (c *customCall) autoDeletedStore() string {
	switch c.event.ResourceType {
	case autoDeleteObjectsType:
		return getString(c.event.ResourceProperties, "BucketName")
	case autoDeleteImagesType:
		return getString(c.event.ResourceProperties, "RepositoryName")
	}
	return ""
}

// updateAutoDelete responds to an Update with the store's name as the physical ID. The response to the Create had another ID, so even the
// first Update for the same store is a replacement, and the old ID remains until it gets a Delete. The handler keeps no state, so it
// accepts any physical ID.
func (c *customCall) updateAutoDelete(store string) (CustomResourceResponse, error) {
	gone, err := c.handlerGone()
	if err != nil || gone {
		return c.failed(c.event.PhysicalResourceID, "the function that ServiceToken names does not exist"), err
	}
	old, found, err := find(c.tx, c.caller, c.event.ResourceType, store)
	if err == nil && found {
		err = drop(c.tx, old.id)
	}
	if err != nil {
		return CustomResourceResponse{}, err
	}
	return c.success(store), c.store(c.row(store))
}

// removeContents removes what the real handler would remove for this request.
func (c *customCall) removeContents() error {
	if gone, err := c.handlerGone(); err != nil || gone {
		return err
	}
	deleted := c.event.RequestType == "Delete"
	switch t := c.event.ResourceType; {
	case t == autoDeleteObjectsType && deleted:
		return c.emptyIfTagged(bucketType, autoDeleteObjectsTag)
	case t == autoDeleteImagesType && deleted:
		return c.emptyIfTagged(repositoryType, autoDeleteImagesTag)
	case t == logRetentionType && deleted:
		return c.deleteLogGroup()
	case t == bucketDeploymentType:
		return c.deployToBucket()
	}
	return nil
}

// emptyIfTagged empties the store if it has the tag now.
func (c *customCall) emptyIfTagged(typeName, tag string) error {
	store, found, err := find(c.tx, c.caller, typeName, c.autoDeletedStore())
	if err != nil || !found {
		return err
	}
	if model, _ := store.visible(c.s.now()); tagsOf(model)[tag] != "true" {
		return nil
	}
	return store.removeContents(c.tx, func(string) bool { return true })
}

func (c *customCall) deleteLogGroup() error {
	properties := c.event.ResourceProperties
	if getString(properties, "RemovalPolicy") != "destroy" {
		return nil
	}
	in := Caller{Account: c.caller.Account, Region: cmp.Or(getString(properties, "LogGroupRegion"), c.caller.Region)}
	group, found, err := find(c.tx, in, logGroupType, getString(properties, "LogGroupName"))
	if err != nil || !found {
		return err
	}
	return drop(c.tx, group.id)
}

// destination is the place to which a BucketDeployment copies its files.
type destination struct{ bucket, prefix string }

func destinationOf(properties map[string]any) destination {
	d := destination{getString(properties, "DestinationBucketName"), getString(properties, "DestinationBucketKeyPrefix")}
	if d.prefix == "/" {
		d.prefix = ""
	}
	return d
}

// deployToBucket is the handler of a BucketDeployment. The sandbox does not read the source files, so every key counts as an object that
// is not among them.
func (c *customCall) deployToBucket() error {
	properties := c.event.ResourceProperties
	to := destinationOf(properties)
	retains := cmp.Or(getString(properties, "RetainOnDelete"), "true") == "true"
	everything := func(string) bool { return true }
	if c.event.RequestType == "Delete" {
		owned, err := c.ownedByDeployment(to)
		if err != nil || retains || owned {
			return err
		}
		return c.removeObjects(to, everything)
	}
	if from := destinationOf(c.event.OldResourceProperties); c.event.RequestType == "Update" && !retains && from != to {
		if err := c.removeObjects(from, everything); err != nil {
			return err
		}
	}
	if !strings.EqualFold(cmp.Or(getString(properties, "Prune"), "true"), "true") {
		return nil
	}
	// The handler passes the includes after the excludes, and the AWS CLI lets the later filter win.
	return c.removeObjects(to, func(name string) bool {
		return !matchesFilter(properties["Exclude"], name) || matchesFilter(properties["Include"], name)
	})
}

// ownedByDeployment reports whether a tag of the bucket says that some BucketDeployment still writes to the destination.
func (c *customCall) ownedByDeployment(d destination) (bool, error) {
	bucket, found, err := find(c.tx, c.caller, bucketType, d.bucket)
	if err != nil || !found {
		return false, err
	}
	tag := deploymentOwnerTag
	if d.prefix != "" {
		tag += ":" + d.prefix
	}
	model, _ := bucket.visible(c.s.now())
	for key := range tagsOf(model) {
		if strings.HasPrefix(key, tag) {
			return true, nil
		}
	}
	return false, nil
}

// removeObjects removes the objects below a destination whose names, relative to it, match. The AWS CLI treats the prefix as a folder.
func (c *customCall) removeObjects(d destination, match func(name string) bool) error {
	bucket, found, err := find(c.tx, c.caller, bucketType, d.bucket)
	if err != nil || !found {
		return err
	}
	folder := d.prefix
	if folder != "" && !strings.HasSuffix(folder, "/") {
		folder += "/"
	}
	return bucket.removeContents(c.tx, func(key string) bool {
		name, below := strings.CutPrefix(key, folder)
		return below && match(name)
	})
}

// matchesFilter reports whether a name matches one of the patterns of `aws s3 sync`, in which a wildcard also matches a slash.
func matchesFilter(patterns any, name string) bool {
	wildcards := strings.NewReplacer(`\*`, `.*`, `\?`, `.`, `\[!`, `[^`, `\[`, `[`, `\]`, `]`)
	for _, pattern := range jsonvalue.Texts(patterns) {
		if matches, err := regexp.MatchString("^"+wildcards.Replace(regexp.QuoteMeta(pattern))+"$", name); err == nil && matches {
			return true
		}
	}
	return false
}

// tagsOf returns the tags of a resource that has them as a list of keys and values.
func tagsOf(model map[string]any) map[string]string {
	tags := map[string]string{}
	for _, tag := range jsonvalue.Objects(model["Tags"]) {
		tags[getString(tag, "Key")] = getString(tag, "Value")
	}
	return tags
}
