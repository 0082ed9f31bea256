// SPDX-License-Identifier: MIT
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
)

// An Operation is a call or a read, with the time before it was sent and after its answer had come.
// What was surely not carried out is not in a history.
type Operation struct {
	Node   string `json:"node"`
	Object string `json:"object"`
	Name   string `json:"name"`
	Key    string `json:"key,omitempty"` // of a dict
	Old    int64  `json:"old,omitempty"` // what set-if compares with
	Value  int64  `json:"value,omitempty"`
	Waits  bool   `json:"waits,omitempty"` // take, until there is something
	Read   string `json:"read,omitempty"`  // how sure it is to be; "": a call
	Call   int64  `json:"call"`
	Return int64  `json:"return"` // never: perhaps carried out, then or later
	Result string `json:"result,omitempty"`
	Answer int64  `json:"answer,omitempty"` // 0: none
	Index  int64  `json:"index,omitempty"`
	turn   int    // among the calls of its queue that have an answer; 0: it has none
	place  int    // among the puts whose value was taken; 0: it is none
}

func (o *Operation) isAnswered() bool { return o.Result != "" }

func (o *Operation) String() string {
	text, _ := json.Marshal(o)
	return string(text)
}

// A Hold is what became of one who has asked for a lock.
type Hold struct {
	Node     string `json:"node"`
	Object   string `json:"object"`
	Asked    int64  `json:"asked"`
	Told     int64  `json:"told,omitempty"` // that it has the lock; 0: never
	Token    int64  `json:"token,omitempty"`
	Until    int64  `json:"until,omitempty"`    // as was told last
	Released int64  `json:"released,omitempty"` // 0: it has not given it up
	Over     int64  `json:"over"`
	Reason   string `json:"reason,omitempty"` // why it does not have the lock
}

func (h *Hold) String() string {
	text, _ := json.Marshal(h)
	return string(text)
}

// end is when it acts no longer: given up, or at the end of its lease, whatever else has happened.
func (h *Hold) end() int64 {
	if h.Released != 0 && h.Released < h.Until {
		return h.Released
	}
	return h.Until
}

// A record is a line of a history's file: one of them.
type record struct {
	Operation *Operation `json:"operation,omitempty"`
	Hold      *Hold      `json:"hold,omitempty"`
}

// A writer takes records from many at a time.
type writer struct {
	mutex sync.Mutex
	file  *os.File
	to    *bufio.Writer
	count int
}

func newWriter(path string) (*writer, error) {
	file, err := os.Create(path)
	return &writer{file: file, to: bufio.NewWriter(file)}, err
}

func (w *writer) write(r record) {
	text, _ := json.Marshal(r)
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.count++
	w.to.Write(append(text, '\n'))
}

func (w *writer) close() error {
	if err := w.to.Flush(); err != nil {
		return err
	}
	return w.file.Close()
}

// A history is what was seen, by the names of objects.
type history struct {
	operations map[string][]*Operation
	holds      map[string][]*Hold
}

func readHistory(path string) (*history, error) {
	h := &history{map[string][]*Operation{}, map[string][]*Hold{}}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	from := json.NewDecoder(bufio.NewReader(file))
	for {
		var r record
		if err := from.Decode(&r); errors.Is(err, io.EOF) {
			return h, nil
		} else if err != nil {
			return nil, fmt.Errorf("%s is no history: %w", path, err)
		}
		if r.Operation != nil {
			h.operations[r.Operation.Object] = append(h.operations[r.Operation.Object], r.Operation)
		}
		if r.Hold != nil {
			h.holds[r.Hold.Object] = append(h.holds[r.Hold.Object], r.Hold)
		}
	}
}
