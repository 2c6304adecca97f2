package run_test

import "testing"

// ownerAndLink returns the stacks Base, with the resource A, and Other. The one with the given name has link, unless that is nil.
func ownerAndLink(owner, link object, in string) []appStack {
	declared := map[string]object{"Base": {"A": owner}, "Other": {"Filler": showing("x")}}
	if link != nil {
		declared[in]["Link"] = link
	}
	return []appStack{
		{name: "Base", template: resources(declared["Base"])},
		{name: "Other", template: resources(declared["Other"]), dependsOn: []string{"Base"}},
	}
}

func TestAnEventBusAndAnotherResourceNeverShareAStatement(t *testing.T) {
	bus := func(sid string) object {
		return resourceOfType("AWS::Events::EventBus", object{"Name": "orders", "Policy": object{"Statement": []any{object{"Sid": sid}}}})
	}
	for _, in := range []string{"Base", "Other"} {
		t.Run("from "+in, func(t *testing.T) {
			w := newWorld(t)
			w.succeeded(w.deployAll(ownerAndLink(bus("own"), nil, in)...))
			name := w.record("Base").Resources["A"].PhysicalID
			grant := resourceOfType("AWS::Events::EventBusPolicy", object{"EventBusName": name, "StatementId": "shop"})
			w.succeeded(w.deployAll(ownerAndLink(bus("own"), grant, in)...))

			w.failed(w.deployAll(ownerAndLink(bus("shop"), nil, in)...), says("removing Link would also remove a statement of A"))
			w.failed(w.deployAll(ownerAndLink(bus("shop"), grant, in)[0]), says("would erase the statement of Link"))

			w.succeeded(w.deployAll(ownerAndLink(bus("changed"), grant, in)...))
			w.succeeded(w.deployAll(ownerAndLink(bus("shop2"), nil, in)...))
		})
	}
}

func TestAnAssociationThatMayBeItsAddressesOwnIsNotDeleted(t *testing.T) {
	free := resourceOfType("AWS::EC2::EIP", object{})
	used := resourceOfType("AWS::EC2::EIP", object{"InstanceId": "i-1"})

	for name, form := range map[string]struct{ address, target string }{
		"a public IP":  {"EIP", "InstanceId"},
		"an interface": {"AllocationId", "NetworkInterfaceId"},
	} {
		for _, in := range []string{"Base", "Other"} {
			t.Run(name+" in "+in, func(t *testing.T) {
				w := newWorld(t)
				w.succeeded(w.deployAll(ownerAndLink(free, nil, in)...))
				link := resourceOfType("AWS::EC2::EIPAssociation", object{form.address: w.record("Base").Resources["A"].PhysicalID, form.target: "i-1"})
				w.succeeded(w.deployAll(ownerAndLink(free, link, in)...))

				w.failed(w.deployAll(ownerAndLink(used, nil, in)...), says("removing Link might leave A"))

				w.succeeded(w.deployAll(ownerAndLink(free, nil, in)...))
				w.succeeded(w.deployAll(ownerAndLink(used, nil, in)...))
			})
		}
	}
}
