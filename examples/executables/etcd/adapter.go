// An adapter for etcd's Raft library: one member of a cluster, which reads an event and writes a reply.
//
// The library has no goroutines and reads no clock, so the adapter simply calls it.
// It names its timers and reports its state, which lets Conclave search all runs.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math"
	"os"
	"reflect"
	"strings"

	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/raft/raftpb"
)

// Event has the keys of all kinds of events.
type Event struct {
	Event      string
	Me, N      int
	Parameters Parameters
	Disk       Disk
	Message    raftpb.Message
	Name       string
}

// Parameters are those of the class in check_etcd.py.
type Parameters struct {
	LazyVote bool `json:"lazy_vote"`
	PreVote  bool `json:"pre_vote"`
	Timed    bool `json:"timed"`
}

// Disk is what the application keeps in its write-ahead log.
type Disk struct {
	HardState raftpb.HardState
	Entries   []raftpb.Entry
}

type Send struct {
	To      uint64         `json:"to"`
	Message raftpb.Message `json:"message"`
	Label   string         `json:"label"`
}

type Reply struct {
	Send     []Send         `json:"send,omitempty"`
	Timers   map[string]any `json:"timers,omitempty"`
	Disk     *Disk          `json:"disk,omitempty"`
	Leader   *uint64        `json:"leader,omitempty"`
	Term     uint64         `json:"term"`
	Values   map[string]any `json:"values"`
	State    string         `json:"state"`
	Reusable bool           `json:"reusable,omitempty"`
}

// Member is one life of a node. The library counts members from 1, and Conclave from 0.
type Member struct {
	Parameters
	node    *raft.RawNode
	storage *raft.MemoryStorage
	disk    Disk
}

func main() {
	events, replies := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var member *Member
	for events.More() {
		var event Event
		must(events.Decode(&event))
		if event.Event == "start" {
			member = start(event)
		}
		must(replies.Encode(member.handle(event)))
	}
}

// start creates a member from its disk. A first snapshot tells it who the voters are.
func start(event Event) *Member {
	first := raftpb.SnapshotMetadata{Index: 1}
	for id := 1; id <= event.N; id++ {
		first.ConfState.Voters = append(first.ConfState.Voters, uint64(id))
	}
	storage := raft.NewMemoryStorage()
	must(storage.ApplySnapshot(raftpb.Snapshot{Metadata: first}))
	must(storage.Append(event.Disk.Entries))
	must(storage.SetHardState(event.Disk.HardState))

	node, err := raft.NewRawNode(&raft.Config{
		ID:              uint64(event.Me + 1),
		ElectionTick:    3,
		HeartbeatTick:   1,
		Storage:         storage,
		MaxSizePerMsg:   1 << 20,
		MaxInflightMsgs: 8,
		PreVote:         event.Parameters.PreVote,
		Logger:          &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	})
	must(err)
	return &Member{event.Parameters, node, storage, event.Disk}
}

// handle passes an event to the library, and reports what the library has done.
func (m *Member) handle(event Event) Reply {
	led := m.leads()
	switch {
	case event.Event == "message":
		// The library restarts its election timer by zeroing a counter. This tick makes that visible.
		m.node.TickQuiesced()
		must(m.node.Step(event.Message))
	case event.Name == "election":
		must(m.node.Campaign())
	case event.Name == "heartbeat":
		m.node.Tick()
	}

	reply := Reply{Timers: m.timers(event, led), Reusable: event.Event == "start"}
	for m.node.HasReady() {
		ready := m.node.Ready()
		if m.store(ready) {
			reply.Disk = &m.disk
		}
		for _, message := range ready.Messages {
			reply.Send = append(reply.Send, Send{message.To - 1, message, label(message)})
		}
		m.node.Advance(ready)
	}

	status := m.node.Status()
	if status.Lead != raft.None {
		leader := status.Lead - 1
		reply.Leader = &leader
	}
	reply.Term = status.Term
	reply.Values = map[string]any{"commit": status.Commit}
	reply.State = m.state(status)
	return reply
}

// store writes what the library wants to be durable, and returns whether the disk has changed.
func (m *Member) store(ready raft.Ready) bool {
	hasEntries := len(ready.Entries) > 0
	if hasEntries {
		must(m.storage.Append(ready.Entries))
		last, err := m.storage.LastIndex()
		must(err)
		m.disk.Entries, err = m.storage.Entries(2, last+1, math.MaxUint64)
		must(err)
	}
	if m.LazyVote && !hasEntries {
		return false // The mistake: a vote comes without entries, and must be stored all the same.
	}
	m.disk.HardState = m.node.BasicStatus().HardState
	return hasEntries || !raft.IsEmptyHardState(ready.HardState)
}

// timers returns the timers that an event starts or cancels. They replace the library's random timeout.
func (m *Member) timers(event Event, led bool) map[string]any {
	election, heartbeat := any([]any{150, 300}), any(50)
	if !m.Timed {
		election, heartbeat = []any{0, nil}, nil
	}
	if m.leads() {
		if led && event.Name != "heartbeat" {
			return nil
		}
		return map[string]any{"election": nil, "heartbeat": heartbeat}
	}
	if event.Event == "message" && m.private("electionElapsed").Int() > 0 {
		return nil
	}
	return map[string]any{"election": election, "heartbeat": nil}
}

// state describes all that the member's future depends on, except for its log, which is on the disk.
func (m *Member) state(status raft.Status) string {
	progress := map[uint64]string{}
	for id, follower := range status.Progress {
		progress[id] = follower.String() // The struct itself has a pointer, whose address differs between processes.
	}
	votes := m.private("prs").FieldByName("Votes")
	return fmt.Sprint(status.BasicStatus, progress, votes)
}

func (m *Member) leads() bool {
	return m.node.BasicStatus().RaftState == raft.StateLeader
}

// private reads a field that the library does not export.
func (m *Member) private(name string) reflect.Value {
	return reflect.ValueOf(m.node).Elem().FieldByName("raft").Elem().FieldByName(name)
}

// label is what a diagram shows of a message, such as "VoteResp term 2, rejected".
func label(message raftpb.Message) string {
	text := fmt.Sprintf("%s term %d", strings.TrimPrefix(message.Type.String(), "Msg"), message.Term)
	if message.Reject {
		text += ", rejected"
	}
	return text
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
