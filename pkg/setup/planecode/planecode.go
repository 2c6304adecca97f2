// Package planecode uploads the code of a control plane's functions, and checks that the functions run it.
//
// The keys of that code in a cloud assembly are public, and say nothing about the content. So each archive is stored under its own
// SHA-256 instead, and is uploaded even if that key exists. The key becomes a property of the function. The state of the control
// plane's stack therefore records the digest together with each change of the function, also in an upgrade that is rolled back.
package planecode

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// keyPattern matches the key of an archive. It captures the name of the control plane, and the digest in hex.
var keyPattern = lazy.Regexp(`^control-planes/([^/]+)/([0-9a-f]{64})\.zip$`)

func keyOf(plane, digest string) string {
	return "control-planes/" + plane + "/" + strings.TrimPrefix(digest, "sha256:") + ".zip"
}

// PlaneOf returns the control plane that a key belongs to. It returns "" for a key of release 0.5.0 or earlier.
func PlaneOf(key string) string {
	if m := keyPattern().FindStringSubmatch(key); m != nil {
		return m[1]
	}
	return ""
}

// Upload uploads the archives of a control plane's stack under their digests, and makes its template refer to those keys. It removes the
// assets from the stack, because a deploy would trust an object that exists. If to is nil, it only changes the stack.
func Upload(ctx context.Context, s *assembly.Stack, plane string, env asset.Env, to asset.Bucket) error {
	uploads := make([]*upload, len(s.Assets))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(asset.Uploads)
	for i, a := range s.Assets {
		uploads[i] = &upload{plane: plane, to: to, keys: map[string]string{}}
		group.Go(func() error {
			_, err := (&asset.Publisher{Bucket: uploads[i]}).Publish(ctx, a, env)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return fmt.Errorf("uploading the code of the control plane: %w", err)
	}
	for _, u := range uploads {
		for was, now := range u.keys {
			s.Template = bytes.ReplaceAll(s.Template, []byte(`"`+was+`"`), []byte(`"`+now+`"`))
		}
	}
	s.Assets = nil
	return nil
}

// upload is the asset.Bucket for one archive.
type upload struct {
	plane string
	to    asset.Bucket
	// keys maps the keys of the cloud assembly to those that are used instead.
	keys map[string]string
}

// Exists implements asset.Bucket. Nothing that is already stored counts.
func (*upload) Exists(context.Context, string, string) (bool, error) { return false, nil }

// Put implements asset.Bucket.
func (u *upload) Put(ctx context.Context, bucket, key string, body io.ReadSeeker, size int64) error {
	digest, err := assettrust.DigestOf(body)
	if err != nil {
		return err
	}
	u.keys[key] = keyOf(u.plane, digest)
	if _, err := body.Seek(0, io.SeekStart); err != nil || u.to == nil {
		return err
	}
	return u.to.Put(ctx, bucket, u.keys[key], body, size)
}

// Lambda is the part of the Lambda client that Compare needs.
type Lambda interface {
	GetFunction(context.Context, *lambda.GetFunctionInput, ...func(*lambda.Options)) (*lambda.GetFunctionOutput, error)
}

// Function is one function of a control plane.
type Function struct {
	Name string
	// Bucket and Key say where its archive is.
	Bucket, Key string
	// Recorded is the digest of that archive, or "" if none is recorded. Running is that of the function's code, unless Err says why it
	// could not be read. Both are in Base64, like CodeSha256 in Lambda's API.
	Recorded, Running string
	Err               error
}

// Differs reports whether the function is known to run other code than its archive.
func (f Function) Differs() bool { return f.Recorded != "" && f.Err == nil && f.Running != f.Recorded }

// Difference describes a function that differs.
func (f Function) Difference() string {
	return "function " + f.Name + " has the CodeSha256 " + f.Running + ", and its archive has " + f.Recorded
}

// Repair says what to do about a function that differs. A deploy does not update a function whose properties are unchanged.
func (f Function) Repair() diag.Text {
	return diag.Say("Find out in CloudTrail who has changed the function or its archive. Then run ",
		diag.Slipway("bootstrap"), ", which uploads the archive again, and ",
		"`aws lambda update-function-code --function-name ", f.Name, " --s3-bucket ", f.Bucket, " --s3-key ", f.Key, "`.")
}

// Compare reads the digest of each function in the state of a control plane's stack, if one is recorded for it.
func Compare(ctx context.Context, client Lambda, resources map[string]*state.Resource) (functions []Function) {
	for _, id := range slices.Sorted(maps.Keys(resources)) {
		r := resources[id]
		code, isFunction := r.Properties["Code"].(map[string]any) // no other resource of that stack has this property
		if !isFunction {
			continue
		}
		f := Function{Name: r.PhysicalID}
		f.Bucket, _ = code["S3Bucket"].(string)
		f.Key, _ = code["S3Key"].(string)
		if m := keyPattern().FindStringSubmatch(f.Key); m != nil {
			sum, _ := hex.DecodeString(m[2]) // the pattern allows only hex digits
			f.Recorded = base64.StdEncoding.EncodeToString(sum)
			f.Running, f.Err = runningDigest(ctx, client, f.Name)
		}
		functions = append(functions, f)
	}
	return functions
}

func runningDigest(ctx context.Context, client Lambda, name string) (string, error) {
	out, err := client.GetFunction(ctx, &lambda.GetFunctionInput{FunctionName: &name})
	if err != nil {
		return "", fmt.Errorf("lambda:GetFunction on %s: %w", name, err)
	}
	if out.Configuration == nil {
		return "", fmt.Errorf("lambda:GetFunction on %s has returned no configuration", name)
	}
	return aws.ToString(out.Configuration.CodeSha256), nil
}
