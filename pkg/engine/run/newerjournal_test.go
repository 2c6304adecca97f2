package run_test

import (
	"testing"
)

func TestADeployIsRefusedByAJournalThatItCannotAddTo(t *testing.T) {
	for why, body := range map[string]string{
		"version 2":        `{"journalVersion":2,"stackName":"App","region":"eu-west-1","segments":[]}`,
		"rollback journal": `{"journalVersion":1,"stackName":"App","region":"eu-west-1"}`,
	} {
		w := newWorld(t)
		w.deploy(one("A", topic(object{})))
		w.putRaw(w.states.JournalKey("App", region), body)
		w.cloud.forget()
		w.failed(w.deploy(resources(object{"A": topic(object{}), "B": topic(object{})})), says(why), calls())
	}
}
