// SPDX-License-Identifier: MIT
package main

import (
	"fmt"
	"sort"
	"strings"

	"github.com/anishathalye/porcupine"
)

func kindOf(object string) string { return object[:strings.Index(object, "/")] }

// An outcome is what an operation has to come to.
type outcome struct {
	result string
	answer int64
}

var impossible = outcome{}

// stepCounter, stepEntry and stepQueue tell what doc/optional/objects.md says of an operation: the state after it,
// and its outcome.

func stepCounter(state any, o *Operation) (any, outcome) {
	sum := state.(int64)
	if o.Name == "add" {
		sum += o.Value
	}
	return sum, outcome{"done", sum}
}

// An entry of a dict; 0: it is not there.
func stepEntry(state any, o *Operation) (any, outcome) {
	value := state.(int64)
	switch {
	case o.Name == "set":
		return o.Value, outcome{"done", 0}
	case value == 0:
		return value, outcome{"none", 0}
	case o.Name == "take":
		return int64(0), outcome{"done", value}
	case o.Name == "get":
		return value, outcome{"done", value}
	case o.Old != value: // of set-if
		return value, outcome{"exists", value}
	}
	return o.Value, outcome{"done", 0}
}

// A queue has its values, each with a comma behind it. To try all orders of calls would take too long: so those
// with an answer come in the order of the log, and puts in the order in which their values are taken.
type queue struct {
	values string
	turn   int // of the last call that has an answer
	place  int // of the last put whose value is taken
}

// isNext counts `last` up to a number, if that is the next; 0 is none.
func isNext(last *int, number int) bool {
	if number != 0 {
		*last++
	}
	return number == 0 || number == *last
}

func hasWaitedInVain(o *Operation) bool { return o.Waits && o.Result == "none" }

func stepQueue(state any, o *Operation) (any, outcome) {
	q := state.(queue)
	if !isNext(&q.turn, o.turn) || !isNext(&q.place, o.place) {
		return q, impossible
	}
	if hasWaitedInVain(o) {
		return q, outcome{"none", 0}
	}
	if o.Name == "put" {
		q.values += fmt.Sprint(o.Value, ",")
		return q, outcome{"done", 0}
	}
	if q.values == "" {
		return q, outcome{"none", 0}
	}
	var first int64
	fmt.Sscan(q.values, &first)
	if !o.isAnswered() && first != o.Value { // see settleQueue
		return q, impossible
	}
	q.values = q.values[strings.Index(q.values, ",")+1:]
	return q, outcome{"done", first}
}

// --- What has no answer ----------------------------------------------------------------------------
// It may have been carried out at any time since, and to try all times would take too long. What others have
// seen tells more: each value is written once.

// firstSeen tells when the answer came that was the first to have a value.
func firstSeen(operations []*Operation) map[int64]int64 {
	seen := map[int64]int64{}
	for _, o := range operations {
		if at, ok := seen[o.Answer]; !ok || o.Return < at {
			seen[o.Answer] = o.Return
		}
	}
	return seen
}

// settleWrites leaves out what was never seen, for it changes nothing. The others were carried out by then.
func settleWrites(operations []*Operation) []*Operation {
	seen := firstSeen(operations)
	var settled []*Operation
	for _, o := range operations {
		if !o.isAnswered() && o.Name != "take" {
			at, ok := seen[o.Value]
			if !ok {
				continue
			}
			copied := *o
			copied.Return, o = at, &copied
		}
		settled = append(settled, o)
	}
	return settled
}

// numberAnswered follows the log. Who waits gets its value with the call that puts it there.
func numberAnswered(operations []*Operation) {
	var answered []*Operation
	for _, o := range operations {
		if o.isAnswered() && !hasWaitedInVain(o) {
			answered = append(answered, o)
		}
	}
	sort.SliceStable(answered, func(i, j int) bool {
		a, b := answered[i], answered[j]
		return a.Index < b.Index || a.Index == b.Index && !a.Waits && b.Waits
	})
	for i, o := range answered {
		o.turn = i + 1
	}
}

// placePuts numbers the puts whose values were taken, in the order of that.
func placePuts(operations []*Operation) {
	puts, taken := map[int64]*Operation{}, []*Operation{}
	for _, o := range operations {
		if o.Name == "put" {
			puts[o.Value] = o
		} else if o.Result == "done" {
			taken = append(taken, o)
		}
	}
	sort.SliceStable(taken, func(i, j int) bool { return taken[i].Index < taken[j].Index })
	place := 0
	for _, o := range taken {
		if put := puts[o.Answer]; put != nil {
			place++
			put.place = place
		}
	}
}

// settleQueue lets the takes without an answer have taken what is missing at the end, each one of the values.
func settleQueue(operations []*Operation) []*Operation {
	seen := firstSeen(operations)
	var settled, missing, takes []*Operation
	for _, o := range settleWrites(operations) {
		if o.Name == "take" && !o.isAnswered() {
			takes = append(takes, o)
			continue
		}
		if _, ok := seen[o.Value]; o.Name == "put" && o.Result == "done" && !ok {
			missing = append(missing, o)
		}
		settled = append(settled, o)
	}
	numberAnswered(settled)
	placePuts(settled)
	sort.Slice(missing, func(i, j int) bool { return missing[i].Index < missing[j].Index })
	sort.Slice(takes, func(i, j int) bool { return takes[i].Call < takes[j].Call })
	for i := 0; i < len(missing) && i < len(takes); i++ {
		copied := *takes[i]
		copied.Value = missing[i].Value
		settled = append(settled, &copied)
	}
	return settled
}

func modelOf(initial any, step func(any, *Operation) (any, outcome)) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return initial },
		Step: func(state, input, _ any) (bool, any) {
			o := input.(*Operation)
			next, expected := step(state, o)
			isRight := !o.isAnswered() || expected == outcome{o.Result, o.Answer}
			return isRight && expected != impossible, next
		},
		DescribeOperation: func(input, _ any) string { return input.(*Operation).String() },
	}
}

var models = map[string]porcupine.Model{
	"counter": modelOf(int64(0), stepCounter),
	"dict":    modelOf(int64(0), stepEntry),
	"queue":   modelOf(queue{}, stepQueue),
}

// partition is the history of one object, for a dict of one key.
func partition(operations []*Operation) map[string][]porcupine.Operation {
	switch kindOf(operations[0].Object) {
	case "dict":
		operations = settleWrites(operations)
	case "queue":
		operations = settleQueue(operations)
	}
	parts := map[string][]porcupine.Operation{}
	for i, o := range operations {
		name := strings.TrimSuffix(o.Object+" "+o.Key, " ")
		parts[name] = append(parts[name], porcupine.Operation{ClientId: i % 64, Input: o, Call: o.Call, Return: o.Return})
	}
	return parts
}

// --- Locks -----------------------------------------------------------------------------------------

// A lockStep takes a lock, finds that somebody has it, or ends a hold.
type lockStep struct {
	name string
	hold *Hold
}

func (s *lockStep) String() string { return s.name + " " + s.hold.String() }

// The state is who has the lock.
var lockModel = porcupine.Model{
	Init: func() any { return (*Hold)(nil) },
	Step: func(state, input, _ any) (bool, any) {
		holder, step := state.(*Hold), input.(*lockStep)
		switch step.name {
		case "take":
			return holder == nil, step.hold
		case "end":
			return holder == step.hold, (*Hold)(nil)
		}
		return holder != nil, holder
	},
	DescribeOperation: func(input, _ any) string { return input.(*lockStep).String() },
}

// lockSteps tells when each of them may have taken place. A lock is given up, or its lease ends, at some time
// after the holder has stopped to count on it.
func lockSteps(holds []*Hold) []porcupine.Operation {
	var steps []porcupine.Operation
	add := func(name string, h *Hold, from, to int64) {
		steps = append(steps, porcupine.Operation{ClientId: len(steps) % 64, Input: &lockStep{name, h}, Call: from, Return: to})
	}
	for _, h := range holds {
		switch {
		case h.Told != 0:
			add("take", h, h.Asked, h.Told)
			end := h.end()
			if end < h.Told { // it was told late that it had the lock
				end = h.Asked
			}
			add("end", h, end, never)
		case h.Reason == "held":
			add("held", h, h.Asked, h.Over)
		case h.Reason == "no-leader" || h.Reason == "busy":
		default: // perhaps it had the lock, and did not hear of it
			add("take", h, h.Asked, never)
			add("end", h, h.Asked, never)
		}
	}
	return steps
}

// findTwoHolders returns two that have counted on a lock at one time, or a token that is not above those
// before; or nil.
func findTwoHolders(holds []*Hold) []*Hold {
	var told []*Hold
	for _, h := range holds {
		if h.Told != 0 && h.Told < h.end() {
			told = append(told, h)
		}
	}
	sort.Slice(told, func(i, j int) bool { return told[i].Told < told[j].Told })
	for i := 1; i < len(told); i++ {
		last, next := told[i-1], told[i]
		if next.Told < last.end() || next.Token <= last.Token {
			return []*Hold{last, next}
		}
	}
	return nil
}
