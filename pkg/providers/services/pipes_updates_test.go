package services

import "testing"

func TestAPipeWithoutItsDesiredStateRuns(t *testing.T) {
	const stopped, unset = `{"RoleArn":"r","DesiredState":"STOPPED"}`, `{"RoleArn":"r"}`

	t.Run("a removal starts it", func(t *testing.T) {
		runScript(t, updating(pipeType, "p", stopped, unset), "",
			exchange{"UpdatePipe", `"DesiredState":"RUNNING"`, "{}"}, pipeIs("RUNNING"), pipeIs("RUNNING"))
	})
	t.Run("a rollback restores the state that was read", func(t *testing.T) {
		req := rollingBack(pipeType, "p", `{"RoleArn":"r","DesiredState":"RUNNING"}`, unset)
		req.Former = map[string]any{"DesiredState": "STOPPED"}

		runScript(t, req, "", exchange{"UpdatePipe", `"DesiredState":"STOPPED"`, "{}"}, pipeIs("STOPPED"), pipeIs("STOPPED"))
	})
}
