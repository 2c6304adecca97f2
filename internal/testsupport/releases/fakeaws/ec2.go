package fakeaws

import (
	"fmt"
	"net/http"
)

// ec2 describes a region with two zones, of which only the second has a default subnet. A third zone has none.
func (c *Contents) ec2(w http.ResponseWriter, r *http.Request) {
	switch action := r.FormValue("Action"); action {
	case "DescribeAvailabilityZones":
		zones := "<item><zoneName>" + Region + "a</zoneName></item><item><zoneName>" + Region + "b</zoneName></item>"
		if c.ThirdZone {
			zones += "<item><zoneName>" + Region + "c</zoneName></item>"
		}
		fmt.Fprintf(w, "<%sResponse><availabilityZoneInfo>%s</availabilityZoneInfo></%[1]sResponse>", action, zones)
	case "DescribeSubnets":
		fmt.Fprintf(w, "<%sResponse><subnetSet><item><availabilityZone>%sb</availabilityZone><defaultForAz>true</defaultForAz></item>"+
			"</subnetSet></%[1]sResponse>", action, Region)
	default:
		http.Error(w, "the action is not implemented", http.StatusBadRequest)
	}
}
