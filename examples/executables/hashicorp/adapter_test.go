//go:debug asynctimerchan=0
//go:debug randseednop=0

// An adapter for HashiCorp's Raft library: one server, which reads an event and writes a reply.
//
// The library has goroutines and real timers, so it runs in a bubble of testing/synctest, whose clock is virtual.
// Only a test can make a bubble, so this file is a test, and "go test -c" builds it.
// The first line above lets synctest work without a go.mod, and the second lets rand.Seed work.
package main

import (
	"encoding/json"
	"io"
	"math/rand"
	"os"
	"reflect"
	"runtime"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// Event has the keys of all kinds of events.
type Event struct {
	Event      string
	Me, N      int
	Parameters Parameters
	Disk       Disk
	Seed, Now  int64
	From       int
	Message    Message
	By         int
}

// Parameters are those of the class in check_hashicorp.py.
type Parameters struct {
	VolatileVote bool `json:"volatile_vote"`
	TimeoutMs    int  `json:"timeout_ms"`
}

type Reply struct {
	Send     []Send `json:"send,omitempty"`
	Disk     *Disk  `json:"disk,omitempty"`
	Leader   *int   `json:"leader,omitempty"`
	Term     uint64 `json:"term"`
	Advance  int    `json:"advance,omitempty"`
	Reusable bool   `json:"reusable,omitempty"`
}

// Server is one life of a node.
type Server struct {
	raft      *raft.Raft
	transport *Transport
	stores    *Stores
	disk      Disk // as last reported
}

var events, replies = json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)

// TestAdapter gives each life a bubble of its own, so that nothing is left of an earlier one, not even its time.
func TestAdapter(t *testing.T) {
	for event := read(); ; {
		synctest.Test(t, func(*testing.T) { event = live(event) })
	}
}

// live answers the events of one life, from its "start" on, and returns the next "start".
func live(event Event) Event {
	time.Sleep(time.Duration(event.Now) * time.Millisecond)
	server := start(event)
	defer server.stop()
	for reply := (Reply{Advance: 20, Reusable: true}); ; reply = (Reply{}) {
		synctest.Wait() // The step ends when all goroutines are blocked.
		server.report(&reply)
		must(replies.Encode(reply))

		switch event = read(); event.Event {
		case "start":
			return event
		case "message":
			server.transport.deliver(event.From, event.Message)
		case "advance":
			time.Sleep(time.Duration(event.By) * time.Millisecond)
		}
	}
}

// read returns the next event. The bubble's clock stands still while it waits.
func read() (event Event) {
	if !events.More() {
		os.Exit(0) // If the test ended, it would print PASS, which is no reply.
	}
	must(events.Decode(&event))
	runtime.Gosched() // A new time slice makes it unlikely that Go preempts a goroutine, which would change their order.
	return event
}

// start creates a server from its disk. In its first life, it bootstraps the cluster.
func start(event Event) *Server {
	rand.Seed(event.Seed) // The library draws its timeouts from math/rand.
	timeout := time.Duration(event.Parameters.TimeoutMs) * time.Millisecond
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(address(event.Me))
	config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = timeout, timeout, timeout/2
	config.LogOutput, config.LogLevel = io.Discard, "ERROR"

	stores := openStores(event.Disk, event.Parameters.VolatileVote)
	snapshots := raft.NewDiscardSnapshotStore() // The log stays too short for a snapshot.
	transport := newTransport(event.Me, stores.life, 2*timeout)
	if len(event.Disk.Log) == 0 {
		var cluster raft.Configuration
		for node := range event.N {
			peer := raft.Server{ID: raft.ServerID(address(node)), Address: address(node)}
			cluster.Servers = append(cluster.Servers, peer)
		}
		must(raft.BootstrapCluster(config, stores.log, stores.stable, snapshots, transport, cluster))
	}
	node, err := raft.NewRaft(config, &raft.MockFSM{}, stores.log, stores.stable, snapshots, transport)
	must(err)
	return &Server{node, transport, stores, event.Disk}
}

// stop ends all goroutines of this life, since a bubble cannot end before them.
func (s *Server) stop() {
	close(s.transport.closed)
	must(s.raft.Shutdown().Error())
}

// report fills in what the server has done in this step.
func (s *Server) report(reply *Reply) {
	reply.Send = s.transport.takeSends()
	if disk := s.stores.durable(); !reflect.DeepEqual(disk, s.disk) {
		s.disk, reply.Disk = disk, &disk
	}
	if leader := s.raft.Leader(); leader != "" {
		node := number(leader)
		reply.Leader = &node
	}
	reply.Term = s.stores.term()
}

func address(node int) raft.ServerAddress {
	return raft.ServerAddress(strconv.Itoa(node))
}

func number(address raft.ServerAddress) int {
	node, err := strconv.Atoi(string(address))
	must(err)
	return node
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
