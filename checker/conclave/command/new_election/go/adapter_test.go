//go:build conclave

// The adapter between the election and Conclave: it reads an event, and writes a reply ("conclave help protocol").
//
// The election runs in a bubble of testing/synctest, whose clock is virtual, so goroutines and time.After work.
// Only a test can make a bubble, so this file is a test. The build tag above hides it from a plain "go test".
package election

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// event has the keys of all kinds of events.
type event struct {
	Event      string
	Me, N      int
	Parameters struct{ Durable bool } // those of the class in check_my_election.py
	Disk       *Ballot
	Seed, Now  int64
	Message    Message
	By         int
}

type send struct {
	To      int     `json:"to"`
	Message Message `json:"message"`
	Label   string  `json:"label"`
}

type reply struct {
	Send     []send  `json:"send,omitempty"`
	Disk     *Ballot `json:"disk,omitempty"`
	Leader   *int    `json:"leader,omitempty"`
	Term     int     `json:"term"`
	Advance  int     `json:"advance,omitempty"`
	Reusable bool    `json:"reusable,omitempty"`
}

// life is a node from a start to a crash.
type life struct {
	node  *Node
	inbox chan Message
	stop  context.CancelFunc

	mutex sync.Mutex
	reply reply // collects what the node does in a step
}

var events, replies = json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)

// TestAdapter gives each life a bubble of its own, so that nothing is left of an earlier one, not even its time.
func TestAdapter(t *testing.T) {
	for e := read(); ; {
		synctest.Test(t, func(*testing.T) { e = live(e) })
	}
}

// live answers the events of one life, from its "start" on, and returns the next "start".
func live(e event) event {
	time.Sleep(time.Duration(e.Now) * time.Millisecond)
	l := start(e)
	defer l.stop() // This must end all goroutines. If your code cannot do that, leave out Reusable.
	for {
		synctest.Wait() // The step ends when all goroutines are blocked.
		must(replies.Encode(l.takeReply()))

		switch e = read(); e.Event {
		case "start":
			return e
		case "message":
			l.inbox <- e.Message
		case "advance":
			time.Sleep(time.Duration(e.By) * time.Millisecond)
		}
	}
}

// read returns the next event. The bubble's clock stands still while it waits.
func read() (e event) {
	if !events.More() {
		os.Exit(0) // If the test ended, it would print PASS, which is no reply.
	}
	must(events.Decode(&e))
	runtime.Gosched() // A new time slice makes it unlikely that Go preempts a goroutine, which would change their order.
	return e
}

// start connects a new node to Conclave's network, disk and random numbers.
func start(e event) *life {
	ctx, stop := context.WithCancel(context.Background())
	// The first reply asks for the event "advance" every 10 ms, and says that this process can start another life.
	l := &life{inbox: make(chan Message), stop: stop, reply: reply{Advance: 10, Reusable: true}}
	ballot := Ballot{Term: 0, Vote: Nobody}
	if e.Disk != nil && e.Parameters.Durable {
		ballot = *e.Disk
	}
	l.node = New(Config{
		Me: e.Me, N: e.N, Ballot: ballot,
		Inbox: l.inbox, Send: l.send, Store: l.store,
		Random: rand.New(rand.NewSource(e.Seed)),
	})
	go l.node.Run(ctx)
	return l
}

func (l *life) send(to int, message Message) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	label := fmt.Sprintf("%s term %d", message.Kind, message.Term)
	l.reply.Send = append(l.reply.Send, send{to, message, label})
}

func (l *life) store(ballot Ballot) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.reply.Disk = &ballot
}

func (l *life) takeReply() reply {
	leader, term := l.node.Status()
	l.mutex.Lock()
	defer l.mutex.Unlock()
	taken := l.reply
	l.reply = reply{}
	taken.Term = term
	if leader != Nobody {
		taken.Leader = &leader
	}
	return taken
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
