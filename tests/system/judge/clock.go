// SPDX-License-Identifier: MIT
package main

import (
	"syscall"
	"time"
	"unsafe"
)

const clockBoottime = 7 // of linux/time.h: the clock of all events and leases

// never is later than all that was seen.
const never = int64(1) << 62

// now is the time in ns.
func now() int64 {
	var at syscall.Timespec
	syscall.Syscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&at)), 0)
	return at.Nano()
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
