package sdk

// Describe lets Kind.Stable and Kind.Read share one API request. If Stable has just found the resource ready, the Read at the end of the
// operation reuses Stable's response instead of sending the request again.
func Describe[C, Out any](c *Call[C], request func() (*Out, error)) (*Out, error) {
	if c.pos == nil {
		return request()
	}
	last, known := c.pos.described.(*Out)
	c.pos.described = nil
	if known && c.pos.Phase == phaseRead {
		return last, nil
	}
	out, err := request()
	if err == nil && c.pos.Phase != phaseRead {
		c.pos.described = out
	}
	return out, err
}
