package drift

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAnObjectLockThatOutlivesItsPropertiesIsNoDrift(t *testing.T) {
	const (
		name     = `"BucketName":"b"`
		flag     = name + `,"ObjectLockEnabled":true`
		locked   = flag + `,"ObjectLockConfiguration":{"ObjectLockEnabled":"Enabled"}`
		retained = flag + `,"ObjectLockConfiguration":{"ObjectLockEnabled":"Enabled","Rule":{"DefaultRetention":{"Mode":"GOVERNANCE","Days":1}}}`
	)
	for test, c := range map[string]struct {
		sent, readBefore, readAfter string
		unread                      []string
	}{
		"the default retention is removed": {retained, retained, locked, []string{"VersioningConfiguration"}},
		"the only flag is removed":         {flag, name, name, []string{"ObjectLockConfiguration", "VersioningConfiguration"}},
	} {
		t.Run(test, func(t *testing.T) {
			before := created(t, "S3::Bucket", c.sent, c.readBefore, c.unread...).Resource
			after := &state.Resource{ResourceType: before.ResourceType, Properties: parsed(t, name), ObservedProperties: parsed(t, c.readAfter)}
			AfterUpdate(nil, before, after, []string{}, c.unread)

			found, _ := Subject{Resource: after}.Compare(parsed(t, locked+`,"VersioningConfiguration":{"Status":"Enabled"}`))

			if len(found) > 0 {
				t.Errorf("the drift is %v, want none", found)
			}
		})
	}
}
