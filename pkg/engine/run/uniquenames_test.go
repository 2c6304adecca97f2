package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
)

func nodeGroup(name, size string) object {
	return typed("EKS::Nodegroup", object{"ClusterName": "main", "NodegroupName": name, "NodeRole": "role", "Subnets": []any{"a"}, "InstanceTypes": []any{size}})
}

func knowledgeBase(name, kind string) object {
	return typed("Bedrock::KnowledgeBase", object{"Name": name, "RoleArn": "arn:aws:iam::" + account + ":role/kb", "KnowledgeBaseConfiguration": object{"Type": kind}})
}

func dataSourceOf(base any, name, kind string) object {
	return typed("Bedrock::DataSource", object{"Name": name, "KnowledgeBaseId": base, "DataSourceConfiguration": object{"Type": kind}})
}

func TestAReplacementThatKeepsAUniqueNameNeedsReplace(t *testing.T) {
	for property, c := range map[string]struct{ before, after, renamed object }{
		"NodegroupName of a node group": {nodeGroup("a", "small"), nodeGroup("a", "large"), nodeGroup("b", "large")},
		"Name of a knowledge base":      {knowledgeBase("a", "VECTOR"), knowledgeBase("a", "SQL"), knowledgeBase("b", "SQL")},
		"Name of a data source":         {dataSourceOf("ABCDE12345", "a", "S3"), dataSourceOf("ABCDE12345", "a", "WEB"), dataSourceOf("ABCDE12345", "b", "S3")},
	} {
		w := newWorld(t, property)
		options := request.Options{ForceStatefulRecreation: true}
		w.succeeded(w.deployResources(object{"It": c.before}, options))

		h := w.failed(w.deployResources(object{"It": c.after}, options), unbegun, warns("It", "Properties."+strings.Fields(property)[0]), advises("--replace"))
		if required := strings.HasPrefix(property, "Name"); required == strings.Contains(h.Diagnostics[0].Next, "remove it") {
			w.Errorf("the advice is %q", h.Diagnostics[0].Next)
		}

		w.succeeded(w.deployResources(object{"It": c.after}, request.Options{ForceStatefulRecreation: true, Replace: true}), calls("delete It", "create It"))
		w.succeeded(w.deployResources(object{"It": c.before}, request.Options{ForceStatefulRecreation: true, Replace: true}))
		w.succeeded(w.deployResources(object{"It": c.renamed}, options))
	}
}

func TestADataSourceKeepsItsNameInANewKnowledgeBase(t *testing.T) {
	w := newWorld(t)
	options := request.Options{ForceStatefulRecreation: true}
	bases := func(name, kind string) object {
		return object{
			"Base": knowledgeBase(name, kind), "Source": dataSourceOf(ref("Base"), "docs", "S3"),
			"Other": knowledgeBase("other", "SQL"), "OtherSource": dataSourceOf(ref("Other"), "docs", "S3"),
		}
	}
	w.succeeded(w.deployResources(bases("a", "VECTOR"), options))
	w.succeeded(w.deployResources(bases("b", "SQL"), options), calls("create Base", "create Source", "delete Source", "delete Base"))

	options.Replace = true
	w.succeeded(w.deployResources(bases("b", "VECTOR"), options), calls("delete Source", "delete Base", "create Base", "create Source"))
}
