// SPDX-License-Identifier: MIT
package main

import (
	"fmt"
	"math/rand"
	"sync"
	"sync/atomic"
	"time"
)

const (
	period   = 8 * time.Second // so long objects are used; then others, so that histories stay short
	clients  = 6               // of each agent
	pause    = 60 * time.Millisecond
	counters = 2
	dicts    = 2
	keys     = 2
	locks    = 2
)

// A player plays the users of a group: many that call, read and lock at a time.
type player struct {
	agents []*agent
	to     *writer
	start  int64
	isOver atomic.Bool
	value  atomic.Int64 // the last that was drawn: all are different
	seen   sync.Map     // under a dict's key, the last
	used   sync.Map     // objects
	done   atomic.Int64
}

func (p *player) name(kind string, count int) string {
	return fmt.Sprintf("%s/%d-%d", kind, (now()-p.start)/int64(period), rand.Intn(count))
}

func chance(percent int) bool { return rand.Intn(100) < percent }

// choose draws an operation.
func (p *player) choose() *Operation {
	o := &Operation{Value: p.value.Add(1)}
	switch draw := rand.Intn(100); {
	case draw < 20:
		o.Object, o.Name = p.name("counter", counters), "add"
	case draw < 35:
		o.Object, o.Name = p.name("counter", counters), "get"
	case draw < 45:
		o.Object, o.Name = p.name("dict", dicts), "set"
	case draw < 60:
		o.Object, o.Name = p.name("dict", dicts), "set-if"
	case draw < 80:
		o.Object, o.Name = p.name("dict", dicts), "get"
	case draw < 83:
		o.Object, o.Name = p.name("dict", dicts), "take"
	case draw < 92:
		o.Object, o.Name = p.name("queue", 1), "put"
	default:
		o.Object, o.Name = p.name("queue", 1), "take"
		o.Waits = chance(50)
	}
	if kindOf(o.Object) == "dict" {
		o.Key = fmt.Sprintf("k%d", rand.Intn(keys))
		if seen, ok := p.seen.Load(o.Object + o.Key); ok {
			o.Old = seen.(int64)
		}
	}
	if o.Name == "get" {
		o.Read = [...]string{"sure", "lease"}[rand.Intn(2)]
	}
	return o
}

func (p *player) play(a *agent, o *Operation) bool {
	if !a.call(o) {
		return false
	}
	p.to.write(record{Operation: o})
	p.used.Store(o.Object, true)
	if o.isAnswered() {
		p.done.Add(1)
	}
	if o.isAnswered() && o.Key != "" {
		value := o.Answer
		if o.Name != "get" && o.Result == "done" {
			value = o.Value
		}
		p.seen.Store(o.Object+o.Key, value)
	}
	return true
}

func (p *player) callAndRead(a *agent) {
	for !p.isOver.Load() {
		p.play(a, p.choose())
		time.Sleep(time.Duration(rand.Int63n(int64(2 * pause))))
	}
}

// lockAndUnlock mostly keeps a lock for a moment, and sometimes for longer than its lease.
func (p *player) lockAndUnlock(a *agent, number int) {
	for !p.isOver.Load() {
		keep := time.Duration(rand.Int63n(int64(pause)))
		if chance(10) {
			keep = time.Duration(rand.Int63n(int64(3 * time.Second)))
		}
		h := &Hold{Object: fmt.Sprintf("lock/%d-%d", (now()-p.start)/int64(period), number)}
		if a.hold(h, float64(1+rand.Intn(2)), chance(70), keep) {
			p.to.write(record{Hold: h})
		}
		time.Sleep(time.Duration(rand.Int63n(int64(pause))))
	}
}

// lastOperation reads what is left of an object; a queue is emptied.
func lastOperation(object, key string) *Operation {
	if kindOf(object) == "queue" {
		return &Operation{Object: object, Name: "take"}
	}
	return &Operation{Object: object, Name: "get", Key: key, Read: "sure"}
}

// finish does so until it has an answer: from then on nothing may be missing.
func (p *player) finish(object string) error {
	names := []string{""}
	if kindOf(object) == "dict" {
		names = names[:0]
		for i := 0; i < keys; i++ {
			names = append(names, fmt.Sprintf("k%d", i))
		}
	}
	for _, key := range names {
		for tries := 0; ; tries++ {
			o := lastOperation(object, key)
			isDone := p.play(p.agents[tries%len(p.agents)], o) && o.isAnswered()
			if isDone && (o.Name != "take" || o.Result == "none") {
				break
			}
			if !isDone && tries > 10000 {
				return fmt.Errorf("nobody tells what is left of %s", object)
			}
		}
	}
	return nil
}

// run plays until `over`, then reads all that was written.
func (p *player) run(over <-chan struct{}) error {
	var players sync.WaitGroup
	begin := func(play func()) {
		players.Add(1)
		go func() { defer players.Done(); play() }()
	}
	p.start = now()
	for _, a := range p.agents {
		a := a
		for i := 0; i < clients; i++ {
			begin(func() { p.callAndRead(a) })
		}
		for i := 0; i < locks; i++ {
			i := i
			begin(func() { p.lockAndUnlock(a, i) })
		}
	}
	<-over
	p.isOver.Store(true)
	players.Wait()
	took := float64(now()-p.start) / 1e9
	fmt.Printf("%d answers, %.0f a second\n", p.done.Load(), float64(p.done.Load())/took)
	var err error
	p.used.Range(func(object, _ any) bool {
		err = p.finish(object.(string))
		return err == nil
	})
	return err
}
