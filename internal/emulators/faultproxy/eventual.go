package faultproxy

import (
	"html"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/sandbox/eventual"
)

// Unheard marks a call that failed because of simulated eventual consistency: it refers to a resource that has not propagated yet. Only the
// simulation injects this fault. The callback passed to Proxy.Use can't choose it.
const Unheard Fault = "unheard"

// FaultHeader is an HTTP header that marks a response as a simulated eventual consistency error (the fault Unheard). It shows that the
// response came from the proxy and not from the emulator.
const FaultHeader = "X-Faultproxy-Fault"

// Eventually starts simulating eventual consistency, by the rules of package eventual. For a while after a resource is created through the
// proxy, calls that refer to it fail without reaching the emulator. Proxy.Calls lists them with the fault Unheard. The delays are
// pseudo-random, based on seed. A speed of 10 makes them ten times shorter.
func (p *Proxy) Eventually(seed uint64, speed float64, clk clock.Clock) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.account = newAccount(clk, func(l eventual.Lag, service string, n eventual.News) time.Duration {
		return time.Duration(float64(l.Draw(seed, service, n)) / speed)
	})
}

// Steadily simulates eventual consistency with fixed delays. It is for tests that need the same result every time: the random delays of
// Proxy.Eventually depend on generated resource names. A delay whose probability (Lag.Share) is at least 50% always occurs, and a rarer
// delay never does. Each delay lasts as long as the usual argument says, or for Lag.Least if that is longer.
func (p *Proxy) Steadily(usual time.Duration, clk clock.Clock) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.account = newAccount(clk, func(l eventual.Lag, _ string, _ eventual.News) time.Duration {
		if l.Share < 0.5 {
			return 0
		}
		return max(l.Least, usual)
	})
}

// lagOf returns how long a change takes to propagate to a service.
type lagOf func(l eventual.Lag, service string, n eventual.News) time.Duration

func newAccount(clk clock.Clock, lag lagOf) *account {
	return &account{lag: lag, clock: clk, changedAt: map[eventual.News]time.Time{}, roles: map[string]string{}, lists: map[string]listResponse{}}
}

// account holds the proxy's knowledge of the emulated account. It is guarded by the proxy's mutex.
type account struct {
	lag       lagOf
	clock     clock.Clock
	changedAt map[eventual.News]time.Time
	roles     map[string]string       // the IAM role of each Lambda function
	lists     map[string]listResponse // the latest response to each list request
}

// listResponse is the latest response to a list request.
type listResponse struct {
	response *bufferedResponse
	at       time.Time
}

// stale simulates a list call that does not show a new resource yet. It returns the previous response to the same request, if a resource
// has been created since then and is still propagating. Otherwise it returns nil.
func (a *account) stale(d delivery, from apiCall) *bufferedResponse {
	last, ok := a.lists[requestOf(d)]
	if !ok {
		return nil
	}
	lists := eventual.ListedBy(namesOf(d, from)...)
	for n, at := range a.changedAt {
		if n.Event == eventual.Made && at.After(last.at) && lists(n.Type) && a.lagging(a.lag(eventual.SeenAfter(n.Type), "reads", n), at) {
			return last.response
		}
	}
	return nil
}

// lagging reports whether a change made at the given time is still propagating.
func (a *account) lagging(lag time.Duration, at time.Time) bool {
	return a.clock.Now().Sub(at) < lag
}

func requestOf(d delivery) string { return d.method + " " + d.uri + "\n" + string(d.body) }

// namesOf returns a request's two names, either of which a rule in package eventual may list. One has the operation, as in "states
// CreateStateMachine". The other has the method and URI, as in "lambda POST /2015-03-31/functions".
func namesOf(d delivery, from apiCall) []string {
	return []string{from.service + " " + from.operation, from.service + " " + d.method + " " + d.uri}
}

// propagationError is a service's error for a reference to a resource that has not propagated yet.
type propagationError struct {
	refusal
	message string
}

// propagationError returns the eventual consistency error that a request gets, if any.
func (a *account) propagationError(d delivery, from apiCall) (u propagationError, refused bool) {
	names := namesOf(d, from)
	text := textOf(d)
	makes := eventual.ReportsOf(names...)
	for _, rule := range eventual.ForCall(names...) {
		for n, at := range a.changedAt {
			if n.Type != rule.Of || !slices.Contains(rule.After, n.Event) || !a.refersTo(text, n.Name, rule) {
				continue
			}
			// A request that creates a resource contains that resource's name, but does not depend on the resource. So don't fail a
			// repeated create because the first create is still propagating.
			if slices.ContainsFunc(makes, func(m eventual.Report) bool {
				return m.Event == eventual.Made && m.Of == n.Type && n.Event != eventual.Deleted && eventual.NameOf(fieldOf(text, m.Member)) == n.Name
			}) {
				continue
			}
			if a.lagging(a.lag(rule.Lag, rule.Service(), n), at) {
				said := rule.Says(n, func(member string) string { return fieldOf(text, member) })
				return propagationError{refusal{rule.Code, rule.Status}, said}, true
			}
		}
	}
	return propagationError{}, false
}

// refersTo reports whether the text of a request refers to the named resource, either in a field that rule.At lists or in an ARN. If
// rule.Behind is set, the resource is an IAM role, and the request counts if it mentions a Lambda function that uses that role.
func (a *account) refersTo(text, name string, rule eventual.Rule) bool {
	if rule.Behind {
		for function, role := range a.roles {
			if role == name && mentions(text, function, false) {
				return true
			}
		}
		return false
	}
	for _, path := range rule.At {
		if path == "*" && mentions(text, name, false) || eventual.NameOf(fieldOf(text, path[strings.LastIndex(path, "/")+1:])) == name {
			return true
		}
	}
	return mentions(text, name, true)
}

// recordChanges records the changes that a successful request has made.
func (a *account) recordChanges(d delivery, from apiCall, answer *bufferedResponse) {
	if eventual.ListedBy(namesOf(d, from)...) != nil {
		a.lists[requestOf(d)] = listResponse{answer, a.clock.Now()}
	}
	text := textOf(d) + "\n" + string(answer.body)
	for _, r := range eventual.ReportsOf(namesOf(d, from)...) {
		if name := eventual.NameOf(fieldOf(text, r.Member)); name != "" {
			a.changedAt[eventual.News{Type: r.Of, Name: name, Event: r.Event}] = a.clock.Now()
		}
	}
	// Only Lambda requests set a function's role, so skip all others. Searching the large body of an S3 upload would block the proxy for
	// seconds.
	if from.service != "lambda" {
		return
	}
	if role := fieldOf(text, "Role"); role != "" {
		a.roles[fieldOf(text, "FunctionName")] = eventual.NameOf(role)
	}
}

// textOf returns the URI and body of a request as one string, with form encoding removed.
func textOf(d delivery) string {
	text := d.uri + "\n" + string(d.body)
	if strings.HasPrefix(d.header.Get("Content-Type"), "application/x-www-form-urlencoded") {
		if plain, err := url.QueryUnescape(text); err == nil {
			return plain
		}
	}
	return text
}

// fieldOf returns the value of a field in a request or response, whatever the protocol: "Name":"x", Name=x, <Name>x</Name>.
func fieldOf(text, name string) string {
	found := regexp.MustCompile(`"` + name + `"\s*:\s*"([^"]*)"|(?:^|[&\n])` + name + `=([^&\n]*)|<` + name + `>([^<]*)</`).FindStringSubmatch(text)
	if found == nil {
		return ""
	}
	return html.UnescapeString(found[1] + found[2] + found[3])
}

// mentions reports whether a text contains the name, other than as part of a longer name. If byARN is set, the name must be at the end of
// an ARN.
func mentions(text, name string, byARN bool) bool {
	for from := 0; name != ""; {
		i := strings.Index(text[from:], name)
		if i < 0 {
			return false
		}
		begin := from + i
		end := from + i + len(name)
		whole := (begin == 0 || !partOfName(text[begin-1])) && (end == len(text) || !partOfName(text[end]))
		if whole && (!byARN || begin > 0 && strings.IndexByte("/:", text[begin-1]) >= 0) {
			return true
		}
		from = end
	}
	return false
}

func partOfName(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.IndexByte("-_.+@", c) >= 0
}
