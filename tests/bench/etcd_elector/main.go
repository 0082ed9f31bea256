// SPDX-License-Identifier: MIT

// etcd_elector URL NAME: what ../elector.c does, with the election of etcd's own client library.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"golang.org/x/sys/unix"
)

const (
	ttlSeconds = 3
	tick       = 10 * time.Millisecond
)

// The time is read before the session is checked, so a freeze between the two cannot fake an overlap.
func work(stop context.Context, session *concurrency.Session, name string) {
	for {
		var now unix.Timespec
		_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now)
		select {
		case <-stop.Done():
			return
		case <-session.Done():
			return
		default:
		}

		fmt.Printf("%d.%09d %s\n", now.Sec, now.Nsec, name)
		time.Sleep(tick)
	}
}

// Closing the session revokes its lease, which lets the next candidate lead at once.
func leadOnce(stop context.Context, client *etcd.Client, name string) error {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(ttlSeconds))
	if err != nil {
		return err
	}
	defer session.Close()

	// Campaign() does not notice by itself that the session has expired.
	campaign, cancel := context.WithCancel(stop)
	defer cancel()
	go func() {
		<-session.Done()
		cancel()
	}()
	if err := concurrency.NewElection(session, "/bench").Campaign(campaign, name); err != nil {
		return err
	}

	work(stop, session, name)
	return nil
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: etcd_elector URL NAME")
	}
	stop, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	client, err := etcd.New(etcd.Config{Endpoints: []string{os.Args[1]}})
	if err != nil {
		log.Fatal(err)
	}

	for stop.Err() == nil {
		if err := leadOnce(stop, client, os.Args[2]); err != nil {
			log.Print(err)
			time.Sleep(tick)
		}
	}
}
