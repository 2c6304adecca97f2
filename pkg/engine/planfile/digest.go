package planfile

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// A deploy takes its values from the assembly, so an edit of a saved plan would only change what `slipway show` prints. The digest finds
// such an edit. It is not a signature: whoever can write the file can also write the digest.

// SetDigest sets the digest of the file's plan.
func (f *File) SetDigest() error {
	body, err := json.Marshal(f)
	if err != nil {
		return fmt.Errorf("encoding the plan: %w", err)
	}
	f.Digest, err = digestOf(body)
	return err
}

// digestOf returns the digest of the key "plan" of an encoded file. It depends neither on the file's formatting nor on this release's types.
func digestOf(body []byte) (string, error) {
	var file struct {
		Plan any `json:"plan"`
	}
	if err := json.Unmarshal(body, &file); err != nil {
		return "", fmt.Errorf("decoding the plan: %w", err)
	}

	canonical, err := json.Marshal(file.Plan)
	if err != nil {
		return "", fmt.Errorf("encoding the plan: %w", err)
	}
	return fmt.Sprintf("%x", sha256.Sum256(canonical)), nil
}

// checkUnedited returns an error if the plan in body, from which f was decoded, does not match its digest.
func (f File) checkUnedited(path string, body []byte) error {
	if f.Digest == "" {
		return nil
	}

	digest, err := digestOf(body)
	if err != nil || digest == f.Digest {
		return err
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "invalid_plan_file", Summary: "the changes in " + path + " were edited after the plan was saved",
		Detail: "a deploy takes its values from the assembly, so the file no longer shows what it would do",
	}}.WithNext("Make the change in the app, and save a new plan with ", diag.Slipway("plan").Option("-o", "FILE"), ".")
}
