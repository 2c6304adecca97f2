package addrs

import "testing"

func TestAResourceIsNamedWithoutThePathOfItsStack(t *testing.T) {
	for _, c := range []struct{ stack, id, path, want string }{
		{"Data", "OrdersA9B65338", "Data/Orders/Resource", "Orders"},
		{"Dev-Data", "OrdersA9B65338", "Dev/Data/Orders/Resource", "Orders"},
		{"Dev", "OrdersA9B65338", "Dev/Data/Orders/Resource", "Orders"},
		{"custom", "Orders", "Company/Dev/Data/Orders", "Orders"},
		{"Dev-Data", "Chosen", "Dev/Data/Store/Orders/Resource", "Store/Orders"},
		{"Data", "Orders", "Data/Store/Orders", "Store/Orders"},
		{"web~AuthNestedStackAuthNestedStackResource7067002B", "TopicBFC7AF6E", "Dev/Web/Auth/Topic/Resource", "Auth/Topic"},
		{"custom", "Chosen", "Data/Orders/Resource", "Orders"},
		{"Dev-Data", "Orders", "", "Orders"},
	} {
		if got := InStack(c.stack, c.id, c.path); got != c.want {
			t.Errorf("%+v reads %s", c, got)
		}
	}
}

func TestEveryNameOfAResourceInAStageIsAccepted(t *testing.T) {
	stack := StackRef{Name: "Dev-Data"}
	orders := Resource{Stack: stack, LogicalID: "OrdersA9B65338", Path: "Dev/Data/Orders/Resource"}
	namesake := Resource{Stack: stack, LogicalID: "Data", Path: "Dev/Data/Data"}
	list := []Resource{orders, namesake}
	for _, address := range []string{
		"Orders", "Dev/Data/Orders", "Dev-Data/Orders", "Data/Orders", "Dev-Data/Data/Orders", "Dev/Data/Orders/Resource", "Dev-Data/OrdersA9B65338",
	} {
		one, _, _ := Find(list, address)
		if all, err := FindAll(list, address); one != orders || len(all) != 1 || all[0] != orders {
			t.Errorf("%s finds %v, and the resources %v (%v)", address, one, all, err)
		}
	}
	if all, err := FindAll(list, "Dev/Data"); len(all) != len(list) {
		t.Errorf("the stack's path finds %v (%v), want all its resources", all, err)
	}
}
