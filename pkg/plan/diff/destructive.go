package diff

// Destructive reports whether the change deletes or replaces a deployed resource, or may do so. As in the CDK, this includes a retained
// resource, because the resource leaves the stack. An update is also destructive if it rebuilds an index or puts data at risk (see
// Losses and Switches), and so is any change that deletes existing data or data outside its preview.
//
// An update without MayReplace never replaces its resource, whatever the schema says about its properties: the deploy fails instead.
func (c Change) Destructive() bool {
	if len(c.DeletesOutside) > 0 || len(c.Losses()) > 0 {
		return true
	}
	if c.Action == ActionUpdate {
		return c.MayReplace || len(c.RebuiltIndexes) > 0 || len(c.Switches) > 0
	}
	return c.Action == ActionDelete || c.Action == ActionReplace
}
