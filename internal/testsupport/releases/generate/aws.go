//go:build releasedata

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const assetBucket = "assets"

// account is the fake AWS account that --direct and the control plane use. Some operations never finish there, so that the test data has
// unfinished runs: creating the slow resources of the stack "interrupted", deleting the CloudFormation stack "migrating", and importing the
// second batch of the stack "batched".
type account struct {
	*fakeaws.Cloud
	sandbox *sandbox.Sandbox
	// state is the state bucket.
	state *s3store.Store
	// deleting is set once the deletion of the stack "migrating" has been requested. That deletion never finishes.
	deleting atomic.Bool
	// importing is set once the second batch of the stack "batched" has been requested. That request gets no response.
	importing atomic.Bool
	// delaying is true while the fake Cloud Control should take more than a second for every create request.
	delaying atomic.Bool
	// throttling is true while the fake Cloud Control should throttle every create request.
	throttling atomic.Bool
	// holding is true while the control plane should get no response when it reads the submission of a deploy. held is set once it waits.
	holding, held atomic.Bool
	// holdingMoves is true while the control plane should get no response when a deployment begins to apply its moves.
	holdingMoves atomic.Bool
	// holdingState is true while the control plane should get no response when it writes the state of the stack "unsaved".
	holdingState atomic.Bool
	// holdingImport is true while --direct should get no response when it writes the state of the stack "unowned". heldImport is set once it waits.
	holdingImport, heldImport atomic.Bool
	// holdingRefusal is true while the control plane should get no response when it closes the run of a rollout's rejected step.
	// heldRefusal is set once it waits.
	holdingRefusal, heldRefusal atomic.Bool
}

// newAccount starts a server on the loopback interface and points the user's commands at it.
func newAccount(u *user) *account {
	a := &account{
		Cloud:   fakeaws.New(fakeplane.StateBucket, fakeplane.UploadsBucket, assetBucket),
		sandbox: must(sandbox.Open(context.Background(), u.path("sandbox"), sandbox.Options{})),
	}
	a.Handle("cloudcontrolapi", http.HandlerFunc(a.cloudControl))
	a.state = &s3store.Store{Client: s3store.NewClient(fakeplane.Config(a), ""), Bucket: fakeplane.StateBucket}
	a.With(func(c *fakeaws.Contents) {
		c.Parameters[imageParameter] = fakeaws.Parameter{Name: imageParameter, Type: "String", Value: "ami-0123456789abcdef0"}
	})
	u.env = append(u.env, "AWS_ENDPOINT_URL="+httptest.NewServer(a).URL, "AWS_ACCESS_KEY_ID="+fakeaws.Account, "AWS_SECRET_ACCESS_KEY=test")
	return a
}

// ServeHTTP implements http.Handler. It serves the AWS requests that the user's commands send.
func (a *account) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // The command was killed.
	}
	if bytes.Contains(body, []byte("Action=CreateChangeSet")) && bytes.Contains(body, []byte("batched")) {
		var begun bool
		a.With(func(c *fakeaws.Contents) { _, begun = c.Stacks["batched"] })
		if begun {
			a.importing.Store(true)
			<-r.Context().Done()
			return
		}
	}
	if a.holdingImport.Load() && r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "/unowned/"+fakeaws.Region+"/state.json") {
		a.heldImport.Store(true)
		<-r.Context().Done()
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	a.Cloud.ServeHTTP(w, r)
}

func (a *account) cloudControl(w http.ResponseWriter, r *http.Request) {
	creates := strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".CreateResource")
	if creates && a.delaying.Load() {
		time.Sleep(1100 * time.Millisecond)
	}
	if creates && a.throttling.Load() {
		fakeaws.ServeJSON(w, r, func(string, struct{}) (any, *fakeaws.Error) {
			return nil, &fakeaws.Error{Code: "ThrottlingException", Message: "Rate exceeded"}
		})
		return
	}
	response := httptest.NewRecorder()
	a.sandbox.ServeHTTP(response, r)
	body := response.Body.String()
	if strings.Contains(body, slowType) {
		body = strings.ReplaceAll(body, `"SUCCESS"`, `"IN_PROGRESS"`)
	}
	w.WriteHeader(response.Code)
	_, _ = io.WriteString(w, body) // The write fails only if the client has disconnected.
}

// RoundTrip implements http.RoundTripper. It serves the AWS requests that the control plane's Lambda functions send.
func (a *account) RoundTrip(r *http.Request) (*http.Response, error) {
	if a.holding.Load() && a.readsDeploySubmission(r) {
		a.held.Store(true)
		<-r.Context().Done()
	}
	if a.holdingMoves.Load() && a.followsMoves(r) {
		<-r.Context().Done()
	}
	if a.holdingState.Load() && r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "/unsaved/"+fakeaws.Region+"/state.json") {
		<-r.Context().Done()
	}
	if r.Body != nil {
		body := must(io.ReadAll(r.Body))
		if bytes.Contains(body, []byte("Action=DeleteStack")) && bytes.Contains(body, []byte("migrating")) {
			a.deleting.Store(true)
			<-r.Context().Done()
		}
		if a.holdingRefusal.Load() && closesRefusal(r, body) {
			a.heldRefusal.Store(true)
			<-r.Context().Done()
		}
		r = r.Clone(r.Context())
		r.Body = io.NopCloser(bytes.NewReader(body))
	}
	return a.Cloud.RoundTrip(r)
}

// followsMoves reports whether a request is for the task of a deployment that has stored its moves.
func (a *account) followsMoves(r *http.Request) bool {
	run, isTask := strings.CutSuffix(strings.TrimPrefix(r.URL.Path, "/"+fakeplane.StateBucket+"/"), "/task.json")
	return isTask && a.count(fakeplane.StateBucket, run+"/moves.json") > 0
}

// readsDeploySubmission reports whether a request reads the submission of a deploy from the uploads bucket.
func (a *account) readsDeploySubmission(r *http.Request) bool {
	key, isUpload := strings.CutPrefix(r.URL.Path, "/"+fakeplane.UploadsBucket+"/")
	if !isUpload || !strings.Contains(key, "/submissions/") {
		return false
	}
	var submission admission.Submission
	a.With(func(c *fakeaws.Contents) {
		check(json.Unmarshal(c.Buckets[fakeplane.UploadsBucket][key].Body(), &submission))
	})
	return submission.Command == runlog.CommandDeploy
}

// awaitStored waits until the JSON of everything that the fake AWS stores matches a regular expression. The stored documents are escaped in
// that JSON, so quotes and backslashes are removed before matching.
func (a *account) awaitStored(pattern string) {
	wanted := regexp.MustCompile(pattern)
	unquote := strings.NewReplacer(`"`, "", `\`, "")
	await(pattern, func() bool { return wanted.MatchString(unquote.Replace(string(must(a.Snapshot())))) })
}

// count returns how many keys of a bucket contain a text.
func (a *account) count(bucket, text string) (n int) {
	a.With(func(c *fakeaws.Contents) {
		for key := range c.Buckets[bucket] {
			if strings.Contains(key, text) {
				n++
			}
		}
	})
	return n
}

// awaitSlowResources waits until only the slow resources of the stack "interrupted" are still being created.
func (a *account) awaitSlowResources() {
	for _, logicalID := range []string{"Slow", "Stream", "Custom"} {
		a.awaitStored(`logicalId:` + logicalID + `,.*handle:`)
	}
	a.awaitStored(`logicalId:Second,.*interrupted-second`)
	time.Sleep(3 * time.Second)
}

// deploySealed deploys a custom resource with a NoEcho attribute. Afterwards, handlers no longer respond and streams don't become active.
func (a *account) deploySealed(u *user) {
	u.run("deploy sealed --yes")
	a.With(func(c *fakeaws.Contents) { c.Stalled = true })
}

// rememberRetained adds to the test data an example of the file that `bootstrap --destroy` saves. The real command saves that file for the
// control plane's own stack. This function saves it for the stack "retained", by calling bootstrap.Remember.
func (a *account) rememberRetained() {
	check(bootstrap.Remember(context.Background(), &state.Store{Objects: a.state}, "retained", fakeaws.Region, time.Now()))
}

// deployWideWave creates more resources at once than a control plane could. No service gets more than its own limit.
func (u *user) deployWideWave() {
	var resources []string
	for i := range 25 {
		name := fmt.Sprint("wide", i)
		resources = append(resources, `"App`+name+`": `+app(name, `"created"`), `"Secret`+name+`": `+secret(name, `"SecretString": "test"`))
	}
	u.writeStack("wide", strings.Join(resources, ",\n"))
	u.run("deploy --app apps/wide --yes")
	u.run("destroy --app apps/wide --yes")
}

func (a *account) save(u *user, stop func() error) {
	u.write("aws.json", string(must(a.Snapshot())))
	check(stop())
	check(a.sandbox.Close())
	u.finish()
}

func useDirect(u *user) {
	ctx := context.Background()
	a := newAccount(u)
	u.lookUp()
	u.deployStacks(a.rememberRetained)
	a.leaveMarksInAWS(u)
	u.deployThroughCloudControl()
	a.leaveLiveValues(ctx, u)
	u.leaveOutdatedOutput()
	u.deployWideWave()
	a.deploySealed(u)
	u.run("deploy prefixed --yes --state-prefix team --parameters Size=large")
	u.run("deploy exported --yes")
	u.run("export exported --yes --cfn-stack-name handed-over")
	// Record the region's asset bucket and image repository, as `bootstrap --assets` does in its last step.
	must(assetstore.Write(ctx, a.state, "eu-north-1", assetstore.Storage{Bucket: "own-assets", Repository: "own-images"}, time.Now()))
	a.publishToCustomStorage(u)
	a.migrateWithCDKStorage(ctx, u)
	u.releaseTracker()
	a.interruptExport(u, func() {
		a.interruptImport(u, func() { u.kill(deployInterrupted, a.awaitSlowResources) })
	})
	a.save(u, func() error { return nil })
}
