package published

import (
	_ "embed"
	"regexp"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

//go:embed regions.txt
var regionsTable string

// region is a row of regions.txt.
type region struct{ subdivision, name string }

var regions = sync.OnceValue(func() map[string]region {
	out := map[string]region{}
	for line := range strings.Lines(regionsTable) {
		if code, rest, ok := strings.Cut(strings.TrimSpace(line), " "); ok && code != "#" {
			subdivision, name, _ := strings.Cut(rest, " ")
			out[code] = region{subdivision, name}
		}
	}
	return out
})

// RegionNames returns the name of each of AWS's regions by its code, such as "Europe (Ireland)" for eu-west-1.
func RegionNames() map[string]string {
	names := map[string]string{}
	for code, r := range regions() {
		names[code] = r.name
	}
	return names
}

// node matches the name of a service or of a zone.
var node = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9.-]*$`)

// infrastructure returns a global-infrastructure parameter. These form a tree of regions, services and zones. A node's value is its
// name, and its children are its attributes
// (https://docs.aws.amazon.com/systems-manager/latest/userguide/parameter-store-public-parameters-global-infrastructure.html).
func infrastructure(p parameter) (string, bool) {
	path := strings.Split(p.parts[0], "/")
	if path[0] == "current-region" {
		path = append([]string{"regions", p.region}, path[1:]...)
	}
	if len(path) < 2 || !node.MatchString(path[1]) {
		return "", false
	}
	switch kind, name, below := path[0], path[1], path[2:]; kind {
	case "regions":
		return ofRegion(name, below)
	case "services":
		return ofService(name, below)
	case "availability-zones", "local-zones", "wavelength-zones":
		return name, len(below) == 0
	}
	return "", false
}

func ofRegion(code string, below []string) (string, bool) {
	r, known := regions()[code]
	if !known || len(below) == 0 {
		return code, known
	}
	if len(below) > 1 {
		switch below[0] {
		case "services":
			return ofEndpoint(code, below[1], below[1], below[2:])
		case "availability-zones", "local-zones", "wavelength-zones":
			return below[1], len(below) == 2 && node.MatchString(below[1])
		}
		return "", false
	}
	country, _, _ := strings.Cut(r.subdivision, "-")
	value, ok := map[string]string{
		"longName": r.name, "domain": intrinsic.URLSuffixOf(code), "partition": intrinsic.PartitionOf(code),
		"geolocationCountry": country, "geolocationRegion": r.subdivision,
	}[below[0]]
	return value, ok
}

func ofService(code string, below []string) (string, bool) {
	switch {
	case len(below) == 0:
		return code, true
	case len(below) == 1 && below[0] == "longName":
		return "AWS " + strings.ToUpper(code[:1]) + code[1:], true
	case len(below) == 1 && below[0] == "marketingHomeURL":
		return "https://aws.amazon.com/" + code + "/", true
	case len(below) > 1 && below[0] == "regions":
		return ofEndpoint(below[1], code, below[1], below[2:])
	}
	return "", false
}

// ofEndpoint returns the value of a public SSM parameter that describes a service in a region. `below` holds the remaining segments of the
// parameter's path, such as "endpoint". If there are none, the value is `self`.
func ofEndpoint(region, service, self string, below []string) (string, bool) {
	if _, known := regions()[region]; !known || !node.MatchString(service) || len(below) > 1 {
		return "", false
	}
	if len(below) == 0 {
		return self, true
	}
	switch below[0] {
	case "endpoint":
		return service + "." + region + "." + intrinsic.URLSuffixOf(region), true
	case "protocols":
		return "HTTPS", true
	}
	return "", false
}
