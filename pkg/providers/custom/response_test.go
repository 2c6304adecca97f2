package custom

import "testing"

// The CDK's handler responds with the stack trace of the error that it gets from GetBucketTagging.
func TestABucketWithoutTagsCanStopDeletingItsObjects(t *testing.T) {
	const untagged = "NoSuchTagSet: The TagSet does not exist"
	for _, c := range []struct {
		typeName, reason string
		deleted          bool
	}{
		{"Custom::S3AutoDeleteObjects", untagged, true},
		{"Custom::S3AutoDeleteObjects", "AccessDenied: Access Denied", false},
		{"Custom::Thing", untagged, false},
	} {
		h := newHandlers(func(h *handlers, e event) (string, bool) {
			h.respond(e, object{"Status": "FAILED", "Reason": c.reason})
			return "null", false
		})
		req := request("one", nil)
		req.Type = c.typeName
		req.PhysicalID = "thing-1"
		req.Previous = req.Properties

		done, err := runStep(t, h, req, remove)
		if err != nil {
			t.Fatal(err)
		}

		if deleted := done.Skipped == ""; deleted != c.deleted {
			t.Errorf("%s after %q: deleted is %t, want %t", c.typeName, c.reason, deleted, c.deleted)
		}
	}
}
