package slow

import (
	"bytes"
	"strings"
	"time"
)

// propagationTime is how long a change of a distribution takes to reach every edge location.
const propagationTime = 4 * time.Minute

// distributions maps each CloudFront distribution to its successive configurations, oldest first. A change is InProgress until it has
// propagated, and the edge locations use the earlier configurations until then. A distribution can be deleted only when it is disabled and
// Deployed (the API reference of DeleteDistribution).
type distributions map[string][]configuration

type configuration struct {
	text, domain string
	deployed     time.Time
}

// enabled reports whether the distribution is enabled. It skips the Enabled flags of nested elements, such as Logging.
func (c configuration) enabled() bool {
	text := c.text
	for _, inner := range []string{"Logging", "TrustedSigners", "TrustedKeyGroups", "OriginShield", "GrpcConfig"} {
		for {
			before, rest, found := strings.Cut(text, "<"+inner+">")
			if !found {
				break
			}
			_, after, _ := strings.Cut(rest, "</"+inner+">")
			text = before + after
		}
	}
	return element([]byte(text), "Enabled") == "true"
}

// distributionCall returns the method of a call on distributions, and the ID in its path.
func distributionCall(c Call) (method, id string) {
	method, path, _ := strings.Cut(c.Operation, " ")
	rest, ok := strings.CutPrefix(path, "/2020-05-31/distribution")
	if c.Service != "cloudfront" || !ok {
		return "", ""
	}
	return method, strings.TrimSuffix(strings.TrimPrefix(rest, "/"), "/config")
}

func (d distributions) refuse(c Call, now time.Time) *apiError {
	method, id := distributionCall(c)
	if all := d[id]; method == "DELETE" && len(all) > 0 && (all[len(all)-1].enabled() || now.Before(all[len(all)-1].deployed)) {
		return &apiError{409, "DistributionNotDisabled", "The distribution you are trying to delete has not been disabled."}
	}
	return nil
}

func (d distributions) follow(c Call, r *response, now time.Time) {
	method, id := distributionCall(c)
	if !r.ok() {
		return
	}
	switch {
	case method == "POST" && id == "":
		id = element(r.body, "Id")
		fallthrough
	case method == "PUT" && len(d[id]) > 0:
		d[id] = append(d[id], configuration{string(c.Body), element(r.body, "DomainName"), now.Add(propagationTime)})
	case method == "DELETE":
		delete(d, id)
	}
	if all := d[id]; len(all) > 0 {
		from := "InProgress"
		to := "Deployed"
		if now.Before(all[len(all)-1].deployed) {
			from, to = to, from
		}
		r.body = bytes.Replace(r.body, []byte("<Status>"+from), []byte("<Status>"+to), 1)
	}
}

func (d distributions) serving(now time.Time) []Revision {
	var out []Revision
	for id, all := range d {
		for i, c := range all {
			if c.enabled() && (i == len(all)-1 || now.Before(all[i+1].deployed)) {
				out = append(out, Revision{Of: "the distribution " + id, Text: c.text})
			}
		}
	}
	return out
}
