package drift

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// learnOf makes a property of a type the one that the last refresh of the index has added.
func learnOf(t *testing.T, typeName, property string) {
	t.Helper()
	builtIn, _ := schema.Lookup(typeName)
	was := builtIn.Added
	t.Cleanup(func() { builtIn.Added = was })

	builtIn.Added = map[string]int{property: builtIn.Revision() + 1}
}

func TestAPropertyThatIsNewerThanTheBaselineIsNotDrift(t *testing.T) {
	const group, name = "Logs::LogGroup", `"LogGroupName":"g"`
	const live = name + `,"RetentionInDays":7`
	older := created(t, group, name, "=")
	learnOf(t, "AWS::"+group, "RetentionInDays")
	newer := created(t, group, name, "=")

	updated := subject(t, group, name, live)
	AfterUpdate(nil, older.Resource, updated.Resource, nil, nil)
	completed := Subject{Resource: older.Completed(parsed(t, name), nil)}

	for name, c := range map[string]struct {
		s          Subject
		live, want string
	}{
		"the baseline is older":       {older, live, "RetentionInDays: not in the baseline"},
		"an older property is set":    {older, name + `,"KmsKeyId":"key"`, "KmsKeyId"},
		"the baseline is newer":       {newer, live, "RetentionInDays"},
		"an update has read it":       {updated, live, ""},
		"it changes after the update": {updated, name + `,"RetentionInDays":1`, "RetentionInDays"},
		"it is set after --accept":    {completed, live, "RetentionInDays"},
	} {
		if got := outcome(c.s, parsed(t, c.live)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
