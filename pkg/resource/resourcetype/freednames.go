package resourcetype

import "strings"

// DeletesAtCreate reports whether the Create of a custom resource with Facts.FreesName deletes another resource. freeing has the custom
// resource's properties. The CDK's handler deletes the first DNS record with the given name and type, whoever has created it.
func DeletesAtCreate(freeing map[string]any, typeName string, properties map[string]any) bool {
	if typeName != "AWS::Route53::RecordSet" {
		return false
	}

	key := func(zone, name, recordType any) string {
		return CanonicalKey(typeName, strings.Join([]string{scalarText(zone), scalarText(name), scalarText(recordType)}, "|"))
	}
	deleted := key(freeing["HostedZoneId"], freeing["RecordName"], freeing["RecordType"])
	return scalarText(freeing["HostedZoneId"]) != "" && deleted == key(properties["HostedZoneId"], properties["Name"], properties["Type"])
}
