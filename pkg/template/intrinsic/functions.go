package intrinsic

import "maps"

// functions lists the intrinsic functions that are allowed in each part of a template. Their implementations use this table to evaluate
// arguments, so the table is filled in init to avoid an initialization cycle.
var functions [inExpansion + 1]map[string]function

func init() {
	everywhere := map[string]function{
		"Ref": (*evaluation).ref, "Fn::FindInMap": (*evaluation).findInMap, "Fn::Join": (*evaluation).join,
		"Fn::Sub": (*evaluation).sub, "Fn::Select": (*evaluation).selectItem, "Fn::Split": (*evaluation).split,
		"Fn::Length": (*evaluation).length, "Fn::ToJsonString": (*evaluation).toJSONString, "Fn::If": (*evaluation).ifElse,
	}
	properties := map[string]function{
		"Fn::GetAtt": (*evaluation).getAtt, "Fn::Base64": (*evaluation).base64, "Fn::Cidr": (*evaluation).cidr,
		"Fn::GetAZs": (*evaluation).getAZs, "Fn::ImportValue": (*evaluation).importValue, "Fn::GetStackOutput": (*evaluation).getStackOutput,
	}
	conditions := map[string]function{
		"Condition": (*evaluation).namedCondition, "Fn::Equals": (*evaluation).equals, "Fn::And": (*evaluation).and,
		"Fn::Or": (*evaluation).or, "Fn::Not": (*evaluation).not,
	}
	rules := map[string]function{
		"Fn::Contains": (*evaluation).contains, "Fn::EachMemberEquals": (*evaluation).eachMemberEquals, "Fn::EachMemberIn": (*evaluation).eachMemberIn,
		"Fn::RefAll": (*evaluation).refAll, "Fn::ValueOf": (*evaluation).valueOf, "Fn::ValueOfAll": (*evaluation).valueOfAll,
	}
	maps.Copy(rules, conditions)
	for p, own := range map[place]map[string]function{inProperties: properties, inConditions: conditions, inRules: rules, inExpansion: {}} {
		functions[p] = maps.Clone(everywhere)
		maps.Copy(functions[p], own)
	}
}
