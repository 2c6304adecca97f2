// Command check runs figures.Check for a benchmark that is not written in Go. Its argument is the make target, and its
// standard input is a JSON list of figures.
package main

import (
	"encoding/json"
	"log"
	"os"

	"github.com/slipway-cdk/slipway/internal/tools/figures"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: check TARGET < FIGURES")
	}
	var results []figures.Figure
	if err := json.NewDecoder(os.Stdin).Decode(&results); err != nil {
		log.Fatalf("reading the figures: %v", err)
	}
	if err := figures.Check(os.Args[1], results); err != nil {
		log.Fatal(err)
	}
}
