package assembly

import "testing"

func TestAStackComesAfterItsProducersInOtherAccounts(t *testing.T) {
	const data, web = "111111111111", "222222222222"
	stack := func(name, account, producer, of string) *Stack {
		return &Stack{Name: name, Account: account, Region: "eu-west-1", Template: []byte(`{"Fn::GetStackOutput": {"StackName": "` + producer +
			`", "Region": "eu-west-1", "RoleArn": {"Fn::Join": ["", ["arn:", {"Ref": "AWS::Partition"}, ":iam::` + of + `:role/reader"]]}}}`)}
	}
	for name, c := range map[string]struct {
		stacks []*Stack
		want   string
	}{
		"a producer of the app":       {[]*Stack{stack("Web", web, "Data", data), stack("Data", data, "Outside", web)}, "Data"},
		"its name in another account": {[]*Stack{stack("Web", web, "Data", "333333333333"), stack("Data", data, "Outside", web)}, "Web"},
		"a cycle":                     {[]*Stack{stack("Web", web, "Data", data), stack("Data", data, "Web", web)}, "Web"},
	} {
		if got, err := order(c.stacks); err != nil || len(got) != 2 || got[0].Name != c.want {
			t.Errorf("%s: the order is %s, %v; want %s first", name, names(got), err, c.want)
		}
	}
}
