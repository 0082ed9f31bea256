// SPDX-License-Identifier: MIT

// Judge has a strict group used by many at a time, and judges what they have seen.
//
//	judge play HISTORY NAME=SOCKET...   until its input ends
//	judge check HISTORY [DIRECTORY]     status 1: the history cannot be; pictures of it go there
package main

import (
	"fmt"
	"io"
	"os"
	"strings"
)

func play(path string, places []string) error {
	to, err := newWriter(path)
	if err != nil {
		return err
	}
	p := &player{to: to}
	for _, place := range places {
		name, socket, _ := strings.Cut(place, "=")
		p.agents = append(p.agents, newAgent(name, socket))
	}
	over := make(chan struct{})
	go func() {
		io.Copy(io.Discard, os.Stdin)
		close(over)
	}()
	if err := p.run(over); err != nil {
		return err
	}
	return to.close()
}

func main() {
	err := fmt.Errorf("usage: judge play HISTORY NAME=SOCKET... | check HISTORY [DIRECTORY]")
	if len(os.Args) > 3 && os.Args[1] == "play" {
		err = play(os.Args[2], os.Args[3:])
	} else if len(os.Args) > 2 && os.Args[1] == "check" {
		err = check(os.Args[2], strings.Join(os.Args[3:], ""))
	}
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}
