package s3store

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
)

func TestUploadsSatisfyAPolicyThatDemandsTheEncryptionHeader(t *testing.T) {
	for name, c := range map[string]struct{ byDefault, demanded, want string }{
		"no such policy":        {"", "", "PUT body, POST"},
		"S3's key":              {"<SSEAlgorithm>AES256</SSEAlgorithm>", "AES256", "PUT body, GET, PUT AES256body, POST AES256"},
		"a KMS key":             {"<SSEAlgorithm>aws:kms</SSEAlgorithm><KMSMasterKeyID>/k</KMSMasterKeyID>", "aws:kms/k", "PUT body, GET, PUT aws:kms/kbody, POST aws:kms/k"},
		"an unreadable default": {"", "AES256", "PUT body, GET, POST, GET"},
	} {
		var requests []string
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			header := r.Header.Get("X-Amz-Server-Side-Encryption") + r.Header.Get("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id")
			requests = append(requests, strings.TrimSpace(r.Method+" "+header+string(body)))
			switch {
			case r.Method == http.MethodGet && c.byDefault != "":
				fmt.Fprintf(w, "<C><Rule><ApplyServerSideEncryptionByDefault>%s</ApplyServerSideEncryptionByDefault></Rule></C>", c.byDefault)
			case header != c.demanded:
				http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
			case r.Method == http.MethodPost:
				fmt.Fprint(w, "<InitiateMultipartUploadResult/>")
			}
		}))
		client := NewClient(aws.Config{
			BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("a", "b", ""),
			RequestChecksumCalculation: aws.RequestChecksumCalculationWhenSupported,
		}, "eu-west-1")
		_, put := client.PutObject(t.Context(), &sdk.PutObjectInput{Bucket: new("state"), Key: new("k"), Body: strings.NewReader("body")})
		_, multipart := client.CreateMultipartUpload(t.Context(), &sdk.CreateMultipartUploadInput{Bucket: new("state"), Key: new("k")})
		server.Close()
		if got := strings.Join(requests, ", "); got != c.want {
			t.Errorf("%s: the requests are %q, want %q", name, got, c.want)
		}
		fails := c.byDefault == "" && c.demanded != ""
		if err := errors.Join(put, multipart); (err != nil) != fails || fails && !strings.Contains(err.Error(), "s3:GetEncryptionConfiguration") {
			t.Errorf("%s: got %v; want an error that names the action: %t", name, err, fails)
		}
		signed, err := sdk.NewPresignClient(client).PresignPutObject(t.Context(), &sdk.PutObjectInput{Bucket: new("state"), Key: new("k")})
		if err != nil || strings.Contains(signed.URL, "encryption") {
			t.Errorf("%s: got %+v, %v; want a URL that needs no header", name, signed, err)
		}
	}
}
