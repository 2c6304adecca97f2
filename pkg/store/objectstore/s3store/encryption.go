package s3store

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go/middleware"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

// encryption satisfies policies that deny uploads without the header x-amz-server-side-encryption.
//
// When an upload is denied, the middleware reads the bucket's default encryption settings and retries with those settings in the header.
// It then adds the header to every later upload. Accounts without such a policy therefore need no extra request or permission. The
// middleware never guesses the settings, because a header that selects S3-managed keys would override the bucket's KMS key.
type encryption struct {
	client *sdk.Client
	// demanded maps each bucket that has denied an upload without the encryption header to the header that is now sent to that bucket.
	demanded sync.Map
}

type encryptionHeader struct {
	algorithm types.ServerSideEncryption
	key       string
}

// register adds the middleware, except to presigned requests. The header would become part of the signature, and the user of the presigned
// URL would not send it.
func (e *encryption) register(stack *middleware.Stack) error {
	if stack.ID() != "PutObject" && stack.ID() != "CreateMultipartUpload" {
		return nil
	}
	if _, sent := stack.Finalize.Get("Signing"); !sent {
		return nil
	}
	return stack.Initialize.Add(middleware.InitializeMiddlewareFunc("EncryptionHeader", e.upload), middleware.Before)
}

func (e *encryption) upload(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
	u, ok := repeatableUpload(in.Parameters)
	if !ok {
		return next.HandleInitialize(ctx, in)
	}
	known, _ := e.demanded.Load(u.bucket)
	sent, _ := known.(encryptionHeader)
	out, metadata, err := next.HandleInitialize(ctx, u.with(sent))
	if !awscall.Denied(err) || awscall.Status(err) != http.StatusForbidden {
		return out, metadata, err
	}
	header, unread := e.read(ctx, u)
	switch {
	case awscall.Denied(unread):
		return out, metadata, fmt.Errorf("%w (if a policy demands the encryption header, allow s3:GetEncryptionConfiguration on bucket %s)", err, u.bucket)
	case awscall.Status(unread) >= http.StatusInternalServerError:
		// Reading the bucket's encryption settings failed with a server error. Return that error instead of the upload's AccessDenied, so
		// that the caller may retry.
		return out, metadata, unread
	case unread != nil || header == sent || u.rewind() != nil:
		return out, metadata, err
	}
	out, metadata, err = next.HandleInitialize(ctx, u.with(header))
	if !awscall.Denied(err) {
		e.demanded.Store(u.bucket, header)
	}
	return out, metadata, err
}

// read fetches the bucket's default encryption settings and returns them as a header.
func (e *encryption) read(ctx context.Context, u upload) (encryptionHeader, error) {
	header := encryptionHeader{algorithm: types.ServerSideEncryptionAes256}
	out, err := e.client.GetBucketEncryption(ctx, &sdk.GetBucketEncryptionInput{Bucket: &u.bucket, ExpectedBucketOwner: u.owner})
	if awscall.Code(err) == "ServerSideEncryptionConfigurationNotFoundError" {
		return header, nil
	}
	if err != nil || out.ServerSideEncryptionConfiguration == nil {
		return header, err
	}
	for _, rule := range out.ServerSideEncryptionConfiguration.Rules {
		if d := rule.ApplyServerSideEncryptionByDefault; d != nil {
			header = encryptionHeader{d.SSEAlgorithm, aws.ToString(d.KMSMasterKeyID)}
		}
	}
	return header, nil
}

// upload is a request that can be sent again with an encryption header.
type upload struct {
	input  any
	bucket string
	owner  *string
	body   io.Seeker
	start  int64
}

// repeatableUpload wraps an upload request so that it can be sent again with an encryption header. ok is false if the request already
// chooses its own encryption, or if its body can be read only once.
func repeatableUpload(input any) (u upload, ok bool) {
	switch in := input.(type) {
	case *sdk.CreateMultipartUploadInput:
		return upload{input: in, bucket: aws.ToString(in.Bucket), owner: in.ExpectedBucketOwner}, in.ServerSideEncryption == ""
	case *sdk.PutObjectInput:
		u = upload{input: in, bucket: aws.ToString(in.Bucket), owner: in.ExpectedBucketOwner}
		var err error
		if u.body, ok = in.Body.(io.Seeker); ok {
			u.start, err = u.body.Seek(0, io.SeekCurrent)
		}
		return u, (ok || in.Body == nil) && err == nil && in.ServerSideEncryption == ""
	}
	return u, false
}

func (u upload) rewind() error {
	if u.body == nil {
		return nil
	}
	_, err := u.body.Seek(u.start, io.SeekStart)
	return err
}

// with returns a copy of the request with the header added.
func (u upload) with(h encryptionHeader) (out middleware.InitializeInput) {
	var key *string
	if h.key != "" {
		key = &h.key
	}
	switch in := u.input.(type) {
	case *sdk.PutObjectInput:
		changed := *in
		changed.ServerSideEncryption = h.algorithm
		changed.SSEKMSKeyId = key
		out.Parameters = &changed
	case *sdk.CreateMultipartUploadInput:
		changed := *in
		changed.ServerSideEncryption = h.algorithm
		changed.SSEKMSKeyId = key
		out.Parameters = &changed
	}
	return out
}
