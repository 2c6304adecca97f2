package run_test

import "testing"

func TestThePlanRefusesToChangeTheSignInOfAUserPool(t *testing.T) {
	for property, values := range map[string][2]any{
		"UsernameAttributes":    {nil, []any{"email"}},
		"AliasAttributes":       {[]any{"email"}, []any{"email", "phone_number"}},
		"UsernameConfiguration": {object{"CaseSensitive": true}, object{"CaseSensitive": false}},
	} {
		pool := func(value any) object {
			if value == nil {
				return one("Pool", typed("Cognito::UserPool", object{}))
			}
			return one("Pool", typed("Cognito::UserPool", object{property: value}))
		}
		w := newWorld(t, property)
		w.succeeded(w.deploy(pool(values[0])))
		w.cloud.forget()
		w.failed(w.deploy(pool(values[1])), says(property+" of AWS::Cognito::UserPool can't be updated"), advises("without the data"), calls())
	}
}
