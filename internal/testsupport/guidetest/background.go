package guidetest

import (
	"bufio"
	"context"
	"os/exec"
	"strings"
)

// watchIdle begins the line that slipway watch prints after each deploy.
const watchIdle = "Waiting for a change"

// process is a command that keeps running while the Reader takes further steps.
type process struct {
	cmd    *exec.Cmd
	lines  *bufio.Scanner
	cancel context.CancelFunc
	// output has the lines that have been read so far.
	output strings.Builder
}

// start starts a command in the background. The command is killed at the end of the test at the latest.
func (r *Reader) start(command, app string) *process {
	ctx, cancel := context.WithTimeout(r.t.Context(), commandTimeout)
	p := &process{cmd: r.command(ctx, "exec "+command+" 2>&1", app), cancel: cancel}
	r.t.Cleanup(p.kill)
	out, err := p.cmd.StdoutPipe()
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		r.t.Fatal(err)
	}
	p.lines = bufio.NewScanner(out)
	return p
}

// await reads the output of a process up to the next line that contains text.
func (r *Reader) await(p *process, text string) {
	for p.lines.Scan() {
		p.output.WriteString(p.lines.Text() + "\n")
		if strings.Contains(p.lines.Text(), text) {
			return
		}
	}
	r.t.Fatalf("%s has ended without printing %q:\n%s", p.cmd, text, &p.output)
}

// kill ends the process without giving it a chance to clean up, and waits until it is gone.
func (p *process) kill() {
	p.cancel()
	_ = p.cmd.Wait() // The error only reports the kill, or that the process has been waited for already.
}

// startDirective implements <!-- start: COMMAND # TEXT -->.
func (r *Reader) startDirective(argument string) {
	command, text, _ := strings.Cut(argument, " # ")
	r.unpackAssembly("", recordedDir)
	r.background = r.start(command, copyAssembly(recordedDir))
	r.await(r.background, text)
}

// watch runs slipway watch on the app as it was before the page's latest edit, and makes that edit once the first deploy has ended.
func (r *Reader) watch(command string) {
	// Both assemblies are unpacked first, and the app's source chooses between them. The edit is then the only change that the watch sees.
	edited := r.file("app.ts")
	r.unpackAssembly(contextOf(command), "edited")
	r.Save("edited.ts", edited)
	r.Save("app.ts", r.unedited)
	r.unpackAssembly(contextOf(command), recordedDir)
	p := r.start(command, "if cmp -s app.ts edited.ts; then "+copyAssembly("edited")+"; else "+copyAssembly(recordedDir)+"; fi")
	r.await(p, watchIdle)
	r.Save("app.ts", edited)
	r.await(p, watchIdle)
	p.kill()
	r.Output = p.output.String()
	r.t.Logf("$ %s\n%s", command, r.Output)
	r.checkWidth(command)
}
