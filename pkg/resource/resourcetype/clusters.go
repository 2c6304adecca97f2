package resourcetype

import "strings"

// ClusterOf returns the cluster that keeps the data of a database instance, in lower case as AWS stores it. It returns "" for any other
// resource, and if the name is not known, as that of a secret is.
func ClusterOf(typeName string, properties map[string]any) string {
	property := Of(typeName).ClusterProperty
	name, _ := properties[property].(string)
	if property == "" || strings.ContainsAny(name, "*{") {
		return ""
	}
	return strings.ToLower(name)
}

// IsClusterOf reports whether the instances of a type belong to clusters of another type.
func IsClusterOf(instanceType, clusterType string) bool {
	return Of(instanceType).ClusterProperty != "" && clusterType == "AWS::"+serviceOf(instanceType)+"::DBCluster"
}
