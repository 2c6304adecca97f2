package run

import "context"

func (e *Engine) park(context.Context, PlannerInput) error { return nil }
