// SPDX-License-Identifier: MIT
package main

import (
	"bufio"
	"encoding/json"
	"io"
	"strings"
	"time"
)

// A lockEvent is what an agent says of a lock, as long as somebody listens.
type lockEvent struct {
	Event  string
	Until  float64
	Token  int64
	Reason string
}

func readLockEvents(from io.Reader, to chan<- lockEvent) {
	defer close(to)
	for lines := bufio.NewScanner(from); lines.Scan(); {
		var event lockEvent
		text := strings.TrimPrefix(lines.Text(), "data: ")
		if text != lines.Text() && json.Unmarshal([]byte(text), &event) == nil {
			to <- event
		}
	}
}

// follow notes what it is told until it has kept the lock for so long, or will not get it.
func (h *Hold) follow(events <-chan lockEvent, keep time.Duration) {
	over := time.NewTimer(morePatience)
	defer over.Stop()
	defer func() { h.Over = now() }()
	for {
		select {
		case <-over.C:
			h.Released = now()
			return
		case event, isOpen := <-events:
			if !isOpen {
				return
			}
			switch event.Event {
			case "lock":
				if h.Told == 0 {
					h.Told, h.Token = now(), event.Token
					over.Stop()
					over = time.NewTimer(keep)
				}
				h.Until = int64(event.Until * 1e9)
			case "unlock":
				h.Reason = event.Reason
				return
			}
		}
	}
}
