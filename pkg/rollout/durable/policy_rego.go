package durable

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// evalRego evaluates the Rego package "rollout" with the opa program. The policy has no access to the network or to environment
// variables.
func evalRego(ctx context.Context, p spec.Policy, input []byte) (any, error) {
	dir, err := os.MkdirTemp("", "slipway-policy-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	var capabilities map[string]any
	if err := opa(ctx, dir, nil, &capabilities, "capabilities", "--current"); err != nil {
		return nil, err
	}
	capabilities["allow_net"] = []string{}
	allowed, err := json.Marshal(capabilities)
	if err := errors.Join(err,
		os.WriteFile(filepath.Join(dir, "allowed.json"), allowed, 0o600),
		os.WriteFile(filepath.Join(dir, "policy.rego"), []byte(p.Source), 0o600)); err != nil {
		return nil, err
	}
	var result any
	err = opa(ctx, dir, input, &result, "eval", "--format=pretty", "--stdin-input", "--capabilities=allowed.json", "--data=policy.rego", "data.rollout")
	return result, err
}

func opa(ctx context.Context, dir string, input []byte, into any, args ...string) error {
	cmd := exec.CommandContext(ctx, "opa", args...)
	var stderr bytes.Buffer
	cmd.Dir = dir
	cmd.Env = []string{}
	cmd.Stdin = bytes.NewReader(input)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	switch out = bytes.TrimSpace(out); {
	case errors.Is(err, exec.ErrNotFound):
		return errors.New("Rego policies need the program opa (https://www.openpolicyagent.org) where the rollout runs, and it is not installed; CEL policies need no program")
	case err != nil:
		return fmt.Errorf("opa: %w: %s%s", err, out, bytes.TrimSpace(stderr.Bytes()))
	case string(out) == "undefined":
		return errors.New("it is not of the package rollout")
	}
	return json.Unmarshal(out, into)
}
