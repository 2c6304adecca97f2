// Package assetbucket is one S3 bucket in memory, for tests that upload through the real SDK. It is an HTTP client, so it works in virtual
// time. It checks the owner of the bucket, conditions, and the ETags and checksums of parts.
package assetbucket

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/xml"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
)

// Object is a stored object. Header is that of the request that has created the object or its multipart upload.
type Object struct {
	Body   []byte
	Header http.Header
}

// Bucket is a bucket in us-east-1 with path-style addresses, which is encrypted with the KMS key "key".
type Bucket struct {
	Owner string
	// Before, if set, is called before a request is carried out. It may return a response or an error to take the place of the result.
	Before func(operation string, r *http.Request) (*http.Response, error)

	mu      sync.Mutex
	objects map[string]Object
	uploads map[string]*upload
	calls   map[string]int
	created int
}

type upload struct {
	header http.Header
	parts  map[int][]byte
}

// Error returns a response with an error of S3.
func Error(status int, code string) *http.Response {
	return respond(status, nil, "<Error><Code>"+code+"</Code></Error>")
}

func respond(status int, header map[string]string, body string) *http.Response {
	w := httptest.NewRecorder()
	for k, v := range header {
		w.Header().Set(k, v)
	}
	w.WriteHeader(status)
	_, _ = w.WriteString(body)
	return w.Result()
}

// Object returns the object with a key.
func (b *Bucket) Object(key string) (Object, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	o, ok := b.objects[key]
	return o, ok
}

// Calls returns how often an operation was carried out.
func (b *Bucket) Calls(operation string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.calls[operation]
}

// Incomplete returns the number of multipart uploads that were neither completed nor aborted.
func (b *Bucket) Incomplete() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.uploads)
}

// Expire removes the incomplete uploads, as a lifecycle rule does.
func (b *Bucket) Expire() {
	b.mu.Lock()
	defer b.mu.Unlock()
	clear(b.uploads)
}

func keyOf(r *http.Request) string {
	_, key, _ := strings.Cut(r.URL.Path[1:], "/")
	return key
}

func operationOf(r *http.Request) string {
	switch query := r.URL.Query(); {
	case query.Has("encryption"):
		return "GetBucketEncryption"
	case query.Has("uploads"):
		return "CreateMultipartUpload"
	case query.Has("uploadId"):
		return map[string]string{"PUT": "UploadPart", "POST": "CompleteMultipartUpload", "DELETE": "AbortMultipartUpload", "GET": "ListParts"}[r.Method]
	case keyOf(r) == "":
		return "HeadBucket"
	}
	return map[string]string{"PUT": "PutObject", "HEAD": "HeadObject"}[r.Method]
}

// Do implements aws.HTTPClient.
func (b *Bucket) Do(r *http.Request) (*http.Response, error) {
	if b.Before != nil {
		if response, err := b.Before(operationOf(r), r); response != nil || err != nil {
			return response, err
		}
	}
	return b.CarryOut(r)
}

// CarryOut is Do without Before.
func (b *Bucket) CarryOut(r *http.Request) (*http.Response, error) {
	var body []byte
	err := r.Context().Err()
	if err == nil && r.Body != nil {
		body, err = io.ReadAll(r.Body)
	}
	if err != nil {
		return nil, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.calls == nil {
		b.calls = map[string]int{}
		b.objects = map[string]Object{}
		b.uploads = map[string]*upload{}
	}
	b.calls[operationOf(r)]++
	return b.serve(r, body), nil
}

func (b *Bucket) serve(r *http.Request, body []byte) *http.Response {
	key := keyOf(r)
	id := r.URL.Query().Get("uploadId")
	object, exists := b.objects[key]
	u := b.uploads[id]
	switch {
	case r.Header.Get("X-Amz-Expected-Bucket-Owner") != b.Owner:
		return Error(http.StatusForbidden, "AccessDenied")
	case id != "" && u == nil:
		return Error(http.StatusNotFound, "NoSuchUpload")
	case exists && r.Header.Get("If-None-Match") == "*":
		return Error(http.StatusPreconditionFailed, "PreconditionFailed")
	}
	switch operationOf(r) {
	case "HeadBucket":
		return respond(http.StatusOK, map[string]string{"X-Amz-Bucket-Region": "us-east-1"}, "")
	case "GetBucketEncryption":
		return respond(http.StatusOK, nil, "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms</SSEAlgorithm>"+
			"<KMSMasterKeyID>key</KMSMasterKeyID></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>")
	case "HeadObject":
		if !exists {
			return respond(http.StatusNotFound, nil, "")
		}
		return respond(http.StatusOK, map[string]string{"Content-Length": strconv.Itoa(len(object.Body))}, "")
	case "PutObject":
		b.objects[key] = Object{Body: body, Header: r.Header}
		return respond(http.StatusOK, nil, "")
	case "CreateMultipartUpload":
		b.created++
		b.uploads[strconv.Itoa(b.created)] = &upload{header: r.Header, parts: map[int][]byte{}}
		return respond(http.StatusOK, nil, fmt.Sprintf("<InitiateMultipartUploadResult><UploadId>%d</UploadId></InitiateMultipartUploadResult>", b.created))
	case "UploadPart":
		if r.Header.Get("X-Amz-Checksum-Crc32") != checksum(body) {
			return Error(http.StatusBadRequest, "BadDigest")
		}
		number, _ := strconv.Atoi(r.URL.Query().Get("partNumber"))
		u.parts[number] = body
		return respond(http.StatusOK, map[string]string{"ETag": etag(body)}, "")
	case "CompleteMultipartUpload":
		whole, ok := u.assemble(body)
		if !ok {
			return Error(http.StatusBadRequest, "InvalidPart")
		}
		b.objects[key] = Object{Body: whole, Header: u.header}
		delete(b.uploads, id)
		return respond(http.StatusOK, nil, "<CompleteMultipartUploadResult/>")
	case "AbortMultipartUpload":
		delete(b.uploads, id)
		return respond(http.StatusNoContent, nil, "")
	}
	return Error(http.StatusNotImplemented, "NotImplemented")
}

// assemble joins the parts that a request lists.
func (u *upload) assemble(request []byte) (whole []byte, ok bool) {
	var list struct {
		Part []struct {
			PartNumber          int
			ETag, ChecksumCRC32 string
		}
	}
	if xml.Unmarshal(request, &list) != nil {
		return nil, false
	}
	for _, p := range list.Part {
		body, ok := u.parts[p.PartNumber]
		if !ok || p.ETag != etag(body) || p.ChecksumCRC32 != checksum(body) {
			return nil, false
		}
		whole = append(whole, body...)
	}
	return whole, true
}

func etag(body []byte) string { return fmt.Sprintf(`"%.16x"`, sha256.Sum256(body)) }

func checksum(body []byte) string {
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(body)))
}
