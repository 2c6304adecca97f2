package s3store_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestVersionsAreThoseOfOneKeyNewestFirst(t *testing.T) {
	entry := func(kind, key, id string, second int, latest bool) string {
		return fmt.Sprintf("<%s><Key>%s</Key><VersionId>%s</VersionId><IsLatest>%t</IsLatest><LastModified>2026-05-04T00:00:0%dZ</LastModified></%[1]s>",
			kind, key, id, latest, second)
	}
	page := func(parts ...string) response {
		return response{status: 200, body: "<ListVersionsResult>" + strings.Join(parts, "") + "</ListVersionsResult>"}
	}
	s, w, _ := newScriptedStore(t,
		page("<IsTruncated>true</IsTruncated><NextKeyMarker>k</NextKeyMarker><NextVersionIdMarker>b</NextVersionIdMarker>",
			entry("DeleteMarker", "k", "e", 5, true), entry("Version", "k", "d", 5, false), entry("DeleteMarker", "k", "c", 3, false), entry("Version", "k", "b", 2, false)),
		page(entry("Version", "k", "a", 1, false), entry("Version", "k.bak", "x", 9, true)))
	versions, err := s.Versions(t.Context(), "k")
	got := ""
	for _, v := range versions {
		got += fmt.Sprintf("%s:%t ", v.ID, v.Deleted)
	}
	if want := "e:true d:false c:true b:false a:false "; err != nil || got != want || w.requests[1].URL.Query().Get("version-id-marker") != "b" {
		t.Errorf("the versions are %q, %v, want %q", got, err, want)
	}
}

func TestAVersionIsReadByItsIDAndADenialNamesItsAction(t *testing.T) {
	s, w, _ := newScriptedStore(t, response{status: 200, body: "old"}, errorResponse(404, "NoSuchVersion"), errorResponse(403, "AccessDenied"), errorResponse(403, "AccessDenied"))
	if body, err := s.GetVersion(t.Context(), "k", "a"); err != nil || string(body) != "old" || w.requests[0].URL.Query().Get("versionId") != "a" {
		t.Errorf("GetVersion = %q, %v", body, err)
	}
	if _, err := s.GetVersion(t.Context(), "k", "b"); !errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("an expired version is %v", err)
	}
	_, read := s.GetVersion(t.Context(), "k", "a")
	_, listed := s.Versions(t.Context(), "k")
	for action, err := range map[string]error{"s3:GetObjectVersion": read, "s3:ListBucketVersions": listed} {
		if denied, ok := errors.AsType[*objectstore.DeniedError](err); !ok || denied.Action != action {
			t.Errorf("the denial of %s is %v", action, err)
		}
	}
}

func TestDeletedKeysLeavesOutCurrentObjects(t *testing.T) {
	version := func(key string, latest bool) string {
		return fmt.Sprintf("<Version><Key>%s</Key><IsLatest>%t</IsLatest></Version>", key, latest)
	}
	page := func(parts ...string) response {
		return response{status: 200, body: "<ListVersionsResult>" + strings.Join(parts, "") + "</ListVersionsResult>"}
	}
	s, _, _ := newScriptedStore(t,
		page("<IsTruncated>true</IsTruncated><NextKeyMarker>b</NextKeyMarker>", version("a", false), version("a", false), version("b", true)),
		page(version("b", false), version("c", false), "<DeleteMarker><Key>d</Key><IsLatest>true</IsLatest></DeleteMarker>"))
	if keys, err := s.DeletedKeys(t.Context(), ""); err != nil || strings.Join(keys, " ") != "a c" {
		t.Errorf("DeletedKeys = %q, %v, want a and c", keys, err)
	}
}

func TestAVersionIsDeletedByItsID(t *testing.T) {
	s, w, _ := newScriptedStore(t, response{status: 204}, errorResponse(403, "AccessDenied"))
	if err := s.DeleteVersion(t.Context(), "k", "a"); err != nil || w.requests[0].URL.Query().Get("versionId") != "a" {
		t.Errorf("DeleteVersion requested %s and returned %v, want the version a", w.requests[0].URL, err)
	}
	err := s.DeleteVersion(t.Context(), "k", "a")
	if denied, ok := errors.AsType[*objectstore.DeniedError](err); !ok || denied.Action != "s3:DeleteObjectVersion" {
		t.Errorf("DeleteVersion = %v, want a denial of s3:DeleteObjectVersion", err)
	}
}
