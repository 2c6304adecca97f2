package state

import "testing"

func TestAConstructPathIsStoredAndNotSharedWithCopies(t *testing.T) {
	r := rec("App", "1")
	wantEqual(t, "the path of a missing resource", "", r.Resources["Missing"].ConstructPath())
	wantEqual(t, "an unknown path", "", r.Resources["R"].ConstructPath())
	r.Resources["R"].SetConstructPath("App/Queue/Resource")
	r.Resources["R"].SetConstructPath("")
	moved := *r.Resources["R"]
	moved.SetConstructPath("App/Moved/Resource")
	wantEqual(t, "the path of the copy", "App/Moved/Resource", moved.ConstructPath())
	wantEqual(t, "the stored path", "App/Queue/Resource", reloaded(t, r).Resources["R"].ConstructPath())
}
