// SPDX-License-Identifier: MIT
package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"sort"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

const undecided = 60 * time.Second // for one object

// A verdict counts what was found right, and keeps what was not.
type verdict struct {
	pictures string // a directory; "": there are none
	judged   int
	broken   []string
}

func (v *verdict) fail(format string, more ...any) {
	v.broken = append(v.broken, fmt.Sprintf(format, more...))
}

// judge asks Porcupine.
func (v *verdict) judge(name string, model porcupine.Model, operations []porcupine.Operation) {
	v.judged += len(operations)
	switch porcupine.CheckOperationsTimeout(model, operations, undecided) {
	case porcupine.Unknown:
		v.fail("%s: %d operations were not judged within %s", name, len(operations), undecided)
	case porcupine.Illegal:
		_, info := porcupine.CheckOperationsVerbose(model, operations, undecided)
		v.fail("%s is not linearizable: there is no place for %s", name, firstWithout(info, operations))
		if v.pictures != "" {
			picture := strings.NewReplacer("/", "-", " ", "-").Replace(name) + ".html"
			porcupine.VisualizePath(model, info, filepath.Join(v.pictures, picture))
		}
	}
}

// firstWithout describes the first operation that the longest order of them has no place for.
func firstWithout(info porcupine.LinearizationInfo, operations []porcupine.Operation) string {
	var longest []porcupine.Operation
	for _, order := range info.PartialLinearizationsOperations()[0] {
		if len(order) > len(longest) {
			longest = order
		}
	}
	hasPlace := map[any]bool{}
	for _, o := range longest {
		hasPlace[o.Input] = true
	}
	sort.SliceStable(operations, func(i, j int) bool { return operations[i].Return < operations[j].Return })
	for _, o := range operations {
		if !hasPlace[o.Input] {
			return fmt.Sprint(o.Input)
		}
	}
	return "all of them together"
}

// checkOrder looks at all objects at once: the index of what begins after another's answer is above
// the other's, or for reads not below it.
func (v *verdict) checkOrder(all []*Operation) {
	byReturn := append([]*Operation{}, all...)
	sort.Slice(all, func(i, j int) bool { return all[i].Call < all[j].Call })
	sort.Slice(byReturn, func(i, j int) bool { return byReturn[i].Return < byReturn[j].Return })
	var last *Operation // of those that were answered before, the one with the highest index
	over := 0
	for _, o := range all {
		for ; over < len(byReturn) && byReturn[over].Return < o.Call; over++ {
			if last == nil || byReturn[over].Index > last.Index {
				last = byReturn[over]
			}
		}
		if last != nil && o.isAnswered() && (o.Index < last.Index || o.Index == last.Index && o.Read == "") {
			v.fail("it was carried out before what was answered before it began: %v after %v", o, last)
			return
		}
	}
}

func check(path, pictures string) error {
	h, err := readHistory(path)
	if err != nil {
		return err
	}
	v := &verdict{pictures: pictures}
	var all []*Operation
	for object, operations := range h.operations {
		for name, part := range partition(operations) {
			v.judge(name, models[kindOf(object)], part)
		}
		all = append(all, operations...)
	}
	v.checkOrder(all)
	held := 0
	for object, holds := range h.holds {
		if two := findTwoHolders(holds); two != nil {
			v.fail("%s has two holders: %v and %v", object, two[0], two[1])
		}
		for _, hold := range holds {
			if hold.Told != 0 {
				held++
			}
		}
		v.judge(object, lockModel, lockSteps(holds))
	}
	fmt.Printf("%d operations judged, locks were held %d times\n", v.judged, held)
	if v.judged == 0 || held == 0 {
		v.fail("that is no history of a group at work")
	}
	if v.broken != nil {
		return errors.New(strings.Join(v.broken, "\n"))
	}
	return nil
}
