package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
)

// listStacksInConsole starts the console in lockstep, and requests its list of stacks. It returns the console's requests to AWS.
func (t tool) listStacksInConsole(ctx context.Context, at *latencyProxy, dir string, args []string) ([]call, error) {
	cmd := t.command(ctx, at, dir, args)
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}

	_, calls, err := inLockstep(ctx, at, cmd, func() error {
		err := errors.Join(requestStacks(ctx, stdout), cmd.Process.Signal(os.Interrupt))
		_ = cmd.Wait() // Its exit code only reports the interruption.
		return err
	})
	return calls, err
}

// requestStacks signs in with the link that the console prints, and requests the list of stacks as its page does.
func requestStacks(ctx context.Context, stdout io.Reader) error {
	var link struct{ URL string }
	if err := json.NewDecoder(stdout).Decode(&link); err != nil {
		return fmt.Errorf("reading the console's link: %w", err)
	}
	base, token, _ := strings.Cut(link.URL, "#token=")

	var session struct{ Key string }
	request := func(method, path, body string, into any) error {
		r, err := http.NewRequestWithContext(ctx, method, base+path, strings.NewReader(body))
		if err != nil {
			return err
		}
		r.Header.Set("Content-Type", "application/json")
		r.Header.Set("Authorization", "Bearer "+session.Key)

		response, err := http.DefaultClient.Do(r)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("the console responds to %s with %s", path, response.Status)
		}
		return json.NewDecoder(response.Body).Decode(into)
	}

	if err := request(http.MethodPost, "api/session", fmt.Sprintf(`{"token": %q}`, token), &session); err != nil {
		return err
	}
	return request(http.MethodGet, "api/stacks", "", new(any))
}
