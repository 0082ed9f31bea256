// SPDX-License-Identifier: MIT
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"
)

const (
	patience      = 2 * time.Second // the agent's, for an answer of its group
	morePatience  = 4 * time.Second // ours for the agent, which may be stopped
	agentIsAbsent = 100 * time.Millisecond
)

// An agent is an actord, asked over its local API. Each request has a connection of its own: what is
// sent on one that was open before is perhaps sent twice.
type agent struct {
	name   string
	client *http.Client
}

func newAgent(name, socket string) *agent {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", socket)
	}
	return &agent{name, &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}}
}

func (a *agent) url(resource string) string { return "http://agent/v1/groups/g/" + resource }

// isUnsent tells whether nothing has reached the agent.
func isUnsent(err error) bool {
	var of *net.OpError
	return errors.As(err, &of) && of.Op == "dial"
}

func arguments(o *Operation) []any {
	switch o.Name {
	case "add", "put":
		return []any{o.Value}
	case "set":
		return []any{o.Key, o.Value}
	case "set-if":
		return []any{o.Key, o.Old, o.Value}
	}
	if o.Waits {
		return []any{map[string]bool{"wait": true}}
	}
	if o.Key != "" {
		return []any{o.Key}
	}
	return []any{}
}

// call carries an operation out, and notes when, and what it has come to. It returns false if it was
// surely not carried out.
func (a *agent) call(o *Operation) bool {
	wish := map[string]any{"object": o.Object, "operation": o.Name, "arguments": arguments(o),
		"timeout": patience.Seconds()}
	if o.Read != "" {
		wish["read"] = o.Read
	}
	body, _ := json.Marshal(wish)
	ctx, cancel := context.WithTimeout(context.Background(), morePatience)
	defer cancel()
	request, _ := http.NewRequestWithContext(ctx, "POST", a.url("call"), bytes.NewReader(body))
	o.Node, o.Return = a.name, never
	o.Call = now()
	response, err := a.client.Do(request)
	if err != nil {
		if isUnsent(err) {
			time.Sleep(agentIsAbsent)
			return false
		}
		return o.Read == ""
	}
	defer response.Body.Close()
	return o.take(response)
}

// take notes an answer.
func (o *Operation) take(response *http.Response) bool {
	var answer struct {
		Result string
		Answer *int64
		Index  int64
	}
	text, err := io.ReadAll(response.Body)
	at := now()
	if response.StatusCode != http.StatusOK {
		return false
	}
	if err != nil || json.Unmarshal(text, &answer) != nil {
		return o.Read == ""
	}
	switch answer.Result {
	case "no-leader", "busy", "denied":
		return false
	case "unknown":
		return o.Read == ""
	case "bad":
		panic(fmt.Sprintf("a call that the agent does not know: %v", o))
	}
	o.Return, o.Result, o.Index = at, answer.Result, answer.Index
	if answer.Answer != nil {
		o.Answer = *answer.Answer
	}
	return true
}

// hold asks for a lock, keeps it for a time, and gives it up.
func (a *agent) hold(h *Hold, ttl float64, waits bool, keep time.Duration) bool {
	resource := fmt.Sprintf("lock?name=%s&ttl=%g", strings.TrimPrefix(h.Object, "lock/"), ttl)
	if waits {
		resource += "&wait=1"
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	giveUp := time.AfterFunc(morePatience, cancel)
	defer giveUp.Stop()
	request, _ := http.NewRequestWithContext(ctx, "GET", a.url(resource), nil)
	h.Node = a.name
	h.Asked = now()
	response, err := a.client.Do(request)
	if err != nil {
		if isUnsent(err) {
			time.Sleep(agentIsAbsent)
		}
		h.Over = now()
		return !isUnsent(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return false
	}
	giveUp.Stop()
	events := make(chan lockEvent)
	go readLockEvents(response.Body, events)
	h.follow(events, keep)
	cancel()
	for range events { // so that its reader ends
	}
	return true
}
