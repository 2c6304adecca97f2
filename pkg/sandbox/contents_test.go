package sandbox

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

var storeOwner = Caller{Account: DefaultAccount, Region: DefaultRegion}

// filled creates a store with the name "store" and the given tag, and puts keys into it.
func (b *harness) filled(typeName, tag string, keys ...string) {
	b.t.Helper()
	model := fmt.Sprintf(`{"%sName":"store"`, word(typeName))
	if key, value, ok := strings.Cut(tag, "="); ok {
		model += fmt.Sprintf(`,"Tags":[{"Key":%q,"Value":%q}]`, key, value)
	}
	b.mustCreate(typeName, model+"}")
	if err := b.s.PutContents(bg, storeOwner, typeName, "store", keys...); err != nil {
		b.t.Fatal(err)
	}
}

// request sends a request to a handler, and returns the physical ID of its response.
func (b *harness) request(requestType, typeName, physical, properties, old string) string {
	b.t.Helper()
	event := CustomResourceEvent{
		RequestType: requestType, RequestID: requestType + physical + properties, ServiceToken: "handler", LogicalResourceID: "L",
		PhysicalResourceID: physical, ResourceType: typeName,
	}
	var err, oldErr error
	event.ResourceProperties, err = decodeObject("{" + properties + "}")
	event.OldResourceProperties, oldErr = decodeObject("{" + old + "}")
	response, invokeErr := b.direct().InvokeCustomResource(bg, event)
	if err := errors.Join(err, oldErr, invokeErr); err != nil || response.Status != statusSuccess {
		b.t.Fatalf("%s: %+v, %v", requestType, response, err)
	}
	return response.PhysicalResourceID
}

func TestTheHandlersOfTheCDKRemoveContents(t *testing.T) {
	const (
		all        = "a site/a site/keep/a site2/a"
		site       = `"DestinationBucketName":"store","DestinationBucketKeyPrefix":"site"`
		unretained = site + `,"RetainOnDelete":false,"Prune":false`
	)
	for _, c := range []struct{ name, store, tag, custom, request, properties, old, want string }{
		{"a tagged bucket is emptied", bucketType, autoDeleteObjectsTag + "=true", autoDeleteObjectsType, "Delete", `"BucketName":"store"`, "", ""},
		{"a bucket without the tag is not", bucketType, "", autoDeleteObjectsType, "Delete", `"BucketName":"store"`, "", all},
		{"the tag must be true", bucketType, autoDeleteObjectsTag + "=false", autoDeleteObjectsType, "Delete", `"BucketName":"store"`, "", all},
		{"another bucket is not emptied", bucketType, autoDeleteObjectsTag + "=true", autoDeleteObjectsType, "Delete", `"BucketName":"other"`, "", all},
		{"an update empties nothing", bucketType, autoDeleteObjectsTag + "=true", autoDeleteObjectsType, "Update", `"BucketName":"other"`, `"BucketName":"store"`, all},
		{"a tagged repository is emptied", repositoryType, autoDeleteImagesTag + "=true", autoDeleteImagesType, "Delete", `"RepositoryName":"store"`, "", ""},
		{"a repository without the tag is not", repositoryType, "", autoDeleteImagesType, "Delete", `"RepositoryName":"store"`, "", all},
		{"a deployment retains its folder", bucketType, "", bucketDeploymentType, "Delete", site, "", all},
		{"a deployment deletes its folder", bucketType, "", bucketDeploymentType, "Delete", unretained, "", "a site2/a"},
		{"a folder with an owner stays", bucketType, deploymentOwnerTag + ":site:1234=true", bucketDeploymentType, "Delete", unretained, "", all},
		{"a deployment deletes the folder that it leaves", bucketType, deploymentOwnerTag + ":site:1234=true", bucketDeploymentType, "Update",
			`"DestinationBucketName":"other","RetainOnDelete":"false"`, site, "a site2/a"},
		{"a deployment that stays deletes nothing", bucketType, "", bucketDeploymentType, "Update", unretained, site, all},
		{"a deployment prunes", bucketType, "", bucketDeploymentType, "Create", `"DestinationBucketName":"store"`, "", ""},
		{"pruning spares what is excluded", bucketType, "", bucketDeploymentType, "Create", site + `,"Exclude":["k*"]`, "", "a site/keep/a site2/a"},
		{"an include wins over an exclude", bucketType, "", bucketDeploymentType, "Create", site + `,"Exclude":["*"],"Include":["[j-l]eep/?"]`, "", "a site/a site2/a"},
		{"a log retention keeps its log group", logGroupType, "", logRetentionType, "Delete", `"LogGroupName":"store"`, "", all},
		{"a log retention deletes its log group", logGroupType, "", logRetentionType, "Delete", `"LogGroupName":"store","RemovalPolicy":"destroy"`, "", "deleted"},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newHarness(t, Options{})
			physical := ""
			if c.request != "Create" {
				physical = b.request("Create", c.custom, "", c.old, "")
			}
			b.filled(c.store, c.tag, strings.Fields(all)...)
			b.request(c.request, c.custom, physical, c.properties, c.old)
			keys, err := b.s.Contents(bg, storeOwner, c.store, "store")
			got := strings.Join(keys, " ")
			if codeOf(err) == codeNotFound {
				got, err = "deleted", nil
			}
			if err != nil || got != c.want {
				t.Errorf("got %q, %v, want %q", got, err, c.want)
			}
		})
	}
}

func TestTheFirstUpdateOfAnAutoDeleteResourceReplacesIt(t *testing.T) {
	const properties = `"BucketName":"store"`
	b := newHarness(t, Options{})
	first := b.request("Create", autoDeleteObjectsType, "", properties, "")
	second := b.request("Update", autoDeleteObjectsType, first, properties, properties)
	third := b.request("Update", autoDeleteObjectsType, second, properties, properties)
	if first == "store" || second != "store" || third != "store" || !b.exists(autoDeleteObjectsType, first) {
		t.Errorf("the physical IDs are %s, %s and %s", first, second, third)
	}
}

func TestAStoreWithContentsIsDeletedAsOnAWS(t *testing.T) {
	tagged := map[string]any{"Tags": []any{map[string]any{"Key": autoDeleteObjectsTag, "Value": "true"}}}
	for _, c := range []struct {
		name, store, tag string
		known            map[string]any
		forced, deleted  bool
	}{
		{name: "a bucket must be empty", store: bucketType},
		{name: "a bucket that has lost its tag must be empty", store: bucketType, known: tagged},
		{name: "a tagged bucket is emptied", store: bucketType, tag: autoDeleteObjectsTag + "=true", known: tagged, deleted: true},
		{name: "a preview's bucket is emptied", store: bucketType, forced: true, deleted: true},
		{name: "a repository must be empty", store: repositoryType},
		{name: "a repository is emptied on request", store: repositoryType, known: map[string]any{"EmptyOnDelete": true}, deleted: true},
		{name: "a log group need not be empty", store: logGroupType, deleted: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newHarness(t, Options{})
			b.filled(c.store, c.tag, "a")
			client := b.direct()
			client.DeleteContents = c.forced
			if _, err := client.Delete(bg, c.store, "store", c.known, ""); err != nil {
				t.Fatal(err)
			}
			want := []string{"a"}
			if c.deleted {
				// A new store with the same name does not inherit the contents.
				b.filled(c.store, "", "b")
				want = []string{"b"}
			}
			if got, err := b.s.Contents(bg, storeOwner, c.store, "store"); err != nil || !slices.Equal(got, want) {
				t.Errorf("got %q, %v, want %q", got, err, want)
			}
		})
	}
}
