package fakeaws

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"html"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// Object is the latest version of an S3 object. Its content is in Text if it is text, and otherwise in Binary. That keeps text readable
// when the fake's contents are saved as JSON.
type Object struct {
	Text     string    `json:"text,omitempty"`
	Binary   []byte    `json:"binary,omitempty"`
	Modified time.Time `json:"modified"`
	// Metadata has the headers of the object's user-defined metadata, with their names in lower case.
	Metadata map[string]string `json:"metadata,omitempty"`
}

// NewObject returns an object that was written just now.
func NewObject(body []byte) Object {
	o := Object{Modified: time.Now().UTC().Truncate(time.Second)}
	if utf8.Valid(body) {
		o.Text = string(body)
	} else {
		o.Binary = body
	}
	return o
}

// Body returns the content of the object.
func (o Object) Body() []byte { return append([]byte(o.Text), o.Binary...) }

// Version returns the version ID, which depends only on the content.
func (o Object) Version() string { return fmt.Sprintf("%.16x", sha256.Sum256(o.Body())) }

func (o Object) etag() string { return `"` + o.Version() + `"` }

// s3 serves an S3 request whose URL path has the form /bucket/key.
func (c *Contents) s3(w http.ResponseWriter, r *http.Request, body []byte) {
	fail := func(status int, code string) {
		w.WriteHeader(status)
		fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
	}
	name, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	bucket, bucketExists := c.Buckets[name]
	object, exists := bucket[key]
	ifMatch := r.Header.Get("If-Match")
	switch {
	case !bucketExists:
		fail(http.StatusNotFound, "NoSuchBucket")
	case key == "" && r.Method == http.MethodHead:
		w.Header().Set("X-Amz-Bucket-Region", Region)
	case key == "" && r.URL.Query().Has("list-type"):
		list(w, bucket, r.URL.Query().Get("prefix"))
	case key == "" && r.URL.Query().Has("versions"):
		listVersions(w, bucket, r.URL.Query().Get("prefix"))
	case key == "" || r.Method == http.MethodPost:
		fail(http.StatusBadRequest, "NotImplemented")
	case !exists && (ifMatch != "" || r.Method == http.MethodGet || r.Method == http.MethodHead):
		fail(http.StatusNotFound, "NoSuchKey")
	case ifMatch != "" && ifMatch != object.etag(), exists && r.Header.Get("If-None-Match") == "*":
		fail(http.StatusPreconditionFailed, "PreconditionFailed")
	case r.Method == http.MethodDelete:
		delete(bucket, key)
		w.WriteHeader(http.StatusNoContent)
	case r.Method == http.MethodPut:
		object = NewObject(body)
		object.Metadata = metadataOf(r)
		bucket[key] = object
		identify(w, object)
	default:
		for name, value := range object.Metadata {
			w.Header().Set(name, value)
		}
		identify(w, object)
		http.ServeContent(w, r, "", object.Modified, bytes.NewReader(object.Body()))
	}
}

func metadataOf(r *http.Request) map[string]string {
	metadata := map[string]string{}
	for header := range r.Header {
		if name := strings.ToLower(header); strings.HasPrefix(name, "x-amz-meta-") {
			metadata[name] = r.Header.Get(header)
		}
	}
	return metadata
}

func identify(w http.ResponseWriter, o Object) {
	w.Header().Set("ETag", o.etag())
	w.Header().Set("X-Amz-Version-Id", o.Version())
}

// list responds to ListObjectsV2 with a single page.
func list(w http.ResponseWriter, bucket map[string]Object, prefix string) {
	fmt.Fprint(w, "<ListBucketResult>")
	for _, key := range keysBelow(bucket, prefix) {
		o := bucket[key]
		fmt.Fprintf(w, "<Contents><Key>%s</Key><ETag>%s</ETag><Size>%d</Size><LastModified>%s</LastModified></Contents>",
			html.EscapeString(key), o.etag(), len(o.Text)+len(o.Binary), o.Modified.Format(time.RFC3339))
	}
	fmt.Fprint(w, "</ListBucketResult>")
}

// keysBelow returns the sorted keys that have the prefix.
func keysBelow(bucket map[string]Object, prefix string) []string {
	var keys []string
	for key := range bucket {
		if strings.HasPrefix(key, prefix) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// listVersions responds to ListObjectVersions with a single page. Each object has one version.
func listVersions(w http.ResponseWriter, bucket map[string]Object, prefix string) {
	fmt.Fprint(w, "<ListVersionsResult>")
	for _, key := range keysBelow(bucket, prefix) {
		fmt.Fprintf(w, "<Version><Key>%s</Key><VersionId>%s</VersionId><IsLatest>true</IsLatest></Version>", html.EscapeString(key), bucket[key].Version())
	}
	fmt.Fprint(w, "</ListVersionsResult>")
}
