package slow

import (
	"strings"
	"time"
)

// pollingTime is how long an event source mapping takes to follow a change. A create may take several minutes, and an update 90 seconds.
// https://docs.aws.amazon.com/lambda/latest/dg/msk-starting-positions.html
const pollingTime = 30 * time.Second

const creating = "Creating"

// mappings tracks the last change of each event source mapping, by UUID.
type mappings map[string]mapping

type mapping struct {
	// state is the State that Lambda reports until the time ready.
	state string
	ready time.Time
}

// mappingCall returns the method of a call on event source mappings, and the UUID in its path.
func mappingCall(c Call) (method, id string) {
	method, uri, _ := strings.Cut(c.Operation, " ")
	rest, ok := strings.CutPrefix(uri, "/2015-03-31/event-source-mappings")
	if c.Service != "lambda" || !ok {
		return "", ""
	}
	return method, strings.Trim(rest, "/")
}

func (mappings) refuse(Call, time.Time) *apiError { return nil }

func (m mappings) follow(c Call, r *response, now time.Time) {
	method, _ := mappingCall(c)
	if method == "" || !r.ok() {
		return
	}
	answer := parse(r.body)
	id := text(answer, "UUID")
	switch method {
	case "POST":
		m[id] = mapping{creating, now.Add(pollingTime)}
	case "PUT":
		m[id] = mapping{"Updating", now.Add(pollingTime)}
	case "DELETE":
		delete(m, id)
	}
	if now.Before(m[id].ready) {
		answer["State"] = m[id].state
		r.set(answer)
	}
}
