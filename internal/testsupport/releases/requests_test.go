package releases_test

import (
	"encoding/json"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// The releases' data does not have every key, so the keys are also listed here. A new field adds its key, and no key may leave.
const (
	requestKeys = `accepted after again app assets audit caller cleanup command consented created createdAt createdBefore deferCleanup firstStack forecast
		from holder hotswap images inboxKey keptKeys links moves newerCdk notBefore notes of ofRollout options planRun
		provenance readOnly region reverts roleAsked root runId
		salt showPlan shownIn skipped slots stacks uncompared unreviewed upload version waits watch width writers`
	stackKeys = `account accountPrefix approval assetNames assetUses assets cdkStorage constructs defaults dependsOn displaces displayName
		expectedState inherits label moved name nested noEcho notificationArns parameters part passed redirected region restore
		return revertDenied role stage tags templateKey terminationProtection unchanged warnings`
)

// encoding/json silently drops a key that two embedded structs have, and hides one that the outer struct has too.
func TestARequestHasEachOfItsKeysOnce(t *testing.T) {
	for typ, want := range map[reflect.Type]string{reflect.TypeFor[request.Request](): requestKeys, reflect.TypeFor[request.Stack](): stackKeys} {
		got := slices.Sorted(slices.Values(jsonKeys(typ)))
		if !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%s has the keys %s, want %s", typ, got, want)
		}
	}
}

func TestARequestIsStoredWithOnlyItsOwnVersion(t *testing.T) {
	body, err := format.Document{Member: "version", Newest: request.Version}.Encode(request.Request{Version: request.AccountsVersion})
	check(t, err)

	if !strings.HasPrefix(string(body), `{"version":2,`) {
		t.Errorf("the request is stored as %s, want it to begin with version 2", body)
	}
}

// jsonKeys returns the keys in the tags of a struct and of the structs that it embeds without a tag.
func jsonKeys(typ reflect.Type) (keys []string) {
	for field := range typ.Fields() {
		key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if field.Anonymous && key == "" {
			keys = append(keys, jsonKeys(field.Type)...)
		} else {
			keys = append(keys, key)
		}
	}
	return keys
}

func TestTheStoredRequestsOfEachReleaseKeepTheirKeys(t *testing.T) {
	versions, err := releases.Versions("testdata")
	check(t, err)
	isRequest := regexp.MustCompile(`^(s3|sqlite):slipway/runs/[^/]+/request\.json$`)

	for _, release := range versions {
		t.Run(release, func(t *testing.T) {
			requests := slices.DeleteFunc(readEntries(t, release), func(e entry) bool { return !isRequest.MatchString(e.name) })
			if len(requests) == 0 {
				t.Fatal("the release has stored no request")
			}

			for _, stored := range requests {
				var req request.Request
				check(t, json.Unmarshal([]byte(stored.content), &req))
				again, err := json.Marshal(req)
				check(t, err)

				if got, want := keysOfRequest(t, again), keysOfRequest(t, []byte(stored.content)); !reflect.DeepEqual(got, want) {
					t.Errorf("%s is written again with the keys %s, want %s", stored.name, got, want)
				}
			}
		})
	}
}

// keysOfRequest returns the sorted keys of an encoded request, followed by those of each of its stacks. It leaves out the key of an
// empty object: moves without any content may be stored as one, and are omitted once they have been read.
func keysOfRequest(t *testing.T, body []byte) [][]string {
	t.Helper()
	var whole map[string]json.RawMessage
	check(t, json.Unmarshal(body, &whole))
	maps.DeleteFunc(whole, func(_ string, value json.RawMessage) bool { return string(value) == "{}" })

	var stacks []map[string]json.RawMessage
	check(t, json.Unmarshal(whole["stacks"], &stacks))

	keys := [][]string{slices.Sorted(maps.Keys(whole))}
	for _, s := range stacks {
		keys = append(keys, slices.Sorted(maps.Keys(s)))
	}
	return keys
}
