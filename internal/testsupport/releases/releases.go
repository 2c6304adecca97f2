// Package releases gives tests the data that released versions of Slipway have stored. The script make.sh writes that data, and
// docs/maintainers/compatibility.md explains when to run it.
//
// A release has one archive for each mode. An archive holds:
//
//	written     the time at which the release stopped writing
//	project/    the working directory: the cloud assembly, cdk.json, a saved plan and, with --local, the folder .slipway
//	            Since 0.6.0, project/apps has further cloud assemblies.
//	cache/      the user's cache directory
//	aws.json    the contents of a fakeaws.Cloud (not with --local)
//	sandbox/    the simulated resources behind that cloud's Cloud Control API (not with --local)
//
// The file generate/scenario.go describes what was done, and the other files of that folder describe the stacks.
package releases

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Mode says how a release was used: with --local, with --direct or through a control plane.
type Mode string

// These are the ways to run Slipway. A release has one archive of test data for each of them, named after the constant's value.
const (
	Local        Mode = "local"
	Direct       Mode = "direct"
	ControlPlane Mode = "controlplane"
)

// The program in generate/ writes these values into the test data, and the tests expect to find them there.
const (
	// Password is the dummy value of every NoEcho parameter. It is not a real secret.
	Password = "test-only-password"
	// PartnerAccount is the account of the stacks "partner" and "partner-web". It is also the production account of the test data's rollout
	// (a deploy to several environments in turn).
	PartnerAccount = "222222222222"
	// StagingAccount is the account of the staging environment in the test data's rollout (a deploy to several environments in turn).
	StagingAccount = "111111111111"
	// Approver is the ID of the IAM user who may approve the runs of the stacks "reviewed" and "throttled". These stacks are in the data of
	// release 0.3.0 and later.
	Approver = "AIDAEXAMPLEAPPROVER"
	// LargeEventRun is the ID of a control plane run that has a single event. The event's message is LargeEventSize bytes long.
	LargeEventRun  = "20260101T000000000Z-0000b16e"
	LargeEventSize = 400 << 10
	// UploadKey, UploadBody and UploadPartSize describe a multipart upload that was interrupted after its first part.
	UploadKey      = "uploads/developer/assemblies/interrupted.zip"
	UploadBody     = "part one,part two"
	UploadPartSize = 9
	// InboxKey is the object key of an archive that was uploaded to an inbox (an S3 prefix where each upload starts a deploy).
	InboxKey = "inbox/pipeline/app.zip"
	// FlowInboxKey is the object key of an archive with a flow, in the same inbox.
	FlowInboxKey = "inbox/pipeline/flow.zip"
	// Subject is the subject of the commits that the generator deploys.
	Subject = "Open the shop"
	// CodeDigest is the digest of the code of the function in the app "function".
	CodeDigest = "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="
	// InboxSequencer is the sequencer field of the S3 event notification for the upload to InboxKey.
	InboxSequencer = "0A"
	// LongStackName has 120 characters, so it leaves no room for the logical ID in a name of 128 characters unless it is shortened.
	LongStackName = "long-nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn"
	// LargeAssetSize is the size of the asset of the stack "bulky". It is just large enough to get an archive of its own.
	LargeAssetSize = 1<<20 + 1
	// CodeBucket has the archive of a control plane's function.
	CodeBucket = "slipway-assets-123456789012-us-east-1"
	// NewerCDK is the version of the CDK in the app of the stack "serving".
	NewerCDK = "2.9999.0"
	// SourceURL is the address of the CI job that runs every command.
	SourceURL = "https://gitlab.example.com/shop/-/jobs/1"
	// CDKBucket is the asset bucket of cdk bootstrap that the stack "cdk-storage" keeps.
	CDKBucket = "cdk-hnb659fds-assets-123456789012-eu-north-1"
	// BatchedResources is the number of resources in the stack "batched". It is one more than a change set can import.
	BatchedResources = 201
)

// Role returns the ARN of the execution role in an account.
func Role(account string) string { return "arn:aws:iam::" + account + ":role/slipway-execution" }

// UploadDigest returns the SHA-256 digest of UploadBody in hexadecimal.
func UploadDigest() string { return fmt.Sprintf("%x", sha256.Sum256([]byte(UploadBody))) }

// Versions returns the releases that have test data. dir is the path of this package's testdata directory.
func Versions(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	var versions []string
	for _, e := range entries {
		if e.IsDir() {
			versions = append(versions, e.Name())
		}
	}
	if err == nil && len(versions) == 0 {
		err = fmt.Errorf("%s has no data of a release: %w", dir, fs.ErrNotExist)
	}
	return versions, err
}

// Unpack extracts the test data of a release and mode into a directory. dir is the path of this package's testdata directory. Unpack
// returns the time at which the data was written. Locks and approvals expire, so tests must set their clock relative to that time.
func Unpack(dir, version string, mode Mode, into string) (written time.Time, err error) {
	archive := filepath.Join(dir, version, string(mode)+".tar.gz")
	if err := extract(archive, into); err != nil {
		return written, fmt.Errorf("extracting %s: %w", archive, err)
	}
	text, err := os.ReadFile(filepath.Join(into, "written"))
	if err != nil {
		return written, err
	}
	return time.Parse(time.RFC3339, strings.TrimSpace(string(text)))
}

func extract(archive, into string) error {
	file, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer file.Close()
	plain, err := gzip.NewReader(file)
	if err != nil {
		return err
	}
	for entries := tar.NewReader(plain); ; {
		entry, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if entry.Typeflag != tar.TypeReg {
			continue
		}
		body, err := io.ReadAll(entries)
		path := filepath.Join(into, filepath.FromSlash(entry.Name))
		if err := errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, body, entry.FileInfo().Mode())); err != nil {
			return err
		}
	}
}
