package localdb

import "testing"

func TestAPathBecomesAURLWithoutAHost(t *testing.T) {
	for path, want := range map[string]string{
		"/home/me/C#/100%/why?/a.db": "file:///home/me/C%23/100%25/why%3F/a.db",
		"C:/My Apps/a.db":            "file:///C:/My%20Apps/a.db",
		"//server/share/a.db":        "file:////server/share/a.db",
	} {
		if got := FileURL(path); got != want {
			t.Errorf("the URL of %s is %s, want %s", path, got, want)
		}
	}
}
