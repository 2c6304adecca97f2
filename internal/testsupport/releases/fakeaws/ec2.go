package fakeaws

import (
	"fmt"
	"net/http"
)

// ec2 describes a region with two zones, of which only the second has a default subnet.
func ec2(w http.ResponseWriter, r *http.Request) {
	switch action := r.FormValue("Action"); action {
	case "DescribeAvailabilityZones":
		fmt.Fprintf(w, "<%sResponse><availabilityZoneInfo><item><zoneName>%sa</zoneName></item><item><zoneName>%[2]sb</zoneName></item>"+
			"</availabilityZoneInfo></%[1]sResponse>", action, Region)
	case "DescribeSubnets":
		fmt.Fprintf(w, "<%sResponse><subnetSet><item><availabilityZone>%sb</availabilityZone><defaultForAz>true</defaultForAz></item>"+
			"</subnetSet></%[1]sResponse>", action, Region)
	default:
		http.Error(w, "the action is not implemented", http.StatusBadRequest)
	}
}
