package main

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Call names a remote call among those between two nodes.
type Call struct{ Life, Number int }

// Message is a request or a response. Exactly one of its pointers is set.
type Message struct {
	Call     Call
	Vote     *raft.RequestVoteRequest    `json:",omitempty"`
	Voted    *raft.RequestVoteResponse   `json:",omitempty"`
	Append   *raft.AppendEntriesRequest  `json:",omitempty"`
	Appended *raft.AppendEntriesResponse `json:",omitempty"`
}

type Send struct {
	To      int     `json:"to"`
	Message Message `json:"message"`
	Label   string  `json:"label"`
}

type pendingCall struct {
	to   int
	call Call
}

// Transport turns the library's blocking calls into pairs of messages.
type Transport struct {
	raft.Transport // is nil: snapshots and transfers of leadership do not occur
	me, life       int
	timeout        time.Duration
	requests       chan raft.RPC
	closed         chan struct{}

	mutex   sync.Mutex
	calls   map[int]int // the number of calls to each node
	pending map[pendingCall]chan Message
	sends   []Send
}

func newTransport(me, life int, timeout time.Duration) *Transport {
	return &Transport{
		me: me, life: life, timeout: timeout,
		requests: make(chan raft.RPC, 64),
		closed:   make(chan struct{}),
		calls:    map[int]int{},
		pending:  map[pendingCall]chan Message{},
	}
}

// call sends a request, and waits for its response.
func (t *Transport) call(to int, request Message) (Message, error) {
	response := make(chan Message, 1)
	t.mutex.Lock()
	t.calls[to]++
	request.Call = Call{t.life, t.calls[to]}
	t.pending[pendingCall{to, request.Call}] = response
	t.mutex.Unlock()
	t.send(to, request)

	// Timers that expire in the same instant fire in a random order, so each call gets an instant of its own.
	offset := time.Duration(1000*to + request.Call.Number%1000)
	select {
	case message := <-response:
		return message, nil
	case <-time.After(t.timeout + offset):
		return Message{}, errors.New("no response")
	case <-t.closed:
		return Message{}, raft.ErrTransportShutdown
	}
}

// deliver passes a response to the call that waits for it, and a request to the library.
func (t *Transport) deliver(from int, message Message) {
	switch {
	case message.Vote != nil:
		go t.serve(from, message.Call, message.Vote)
	case message.Append != nil:
		go t.serve(from, message.Call, message.Append)
	default:
		t.mutex.Lock()
		defer t.mutex.Unlock()
		key := pendingCall{from, message.Call}
		if response, isPending := t.pending[key]; isPending {
			delete(t.pending, key)
			response <- message
		}
	}
}

// serve lets the library answer a request, and sends the response.
func (t *Transport) serve(from int, call Call, request any) {
	responses := make(chan raft.RPCResponse, 1)
	t.requests <- raft.RPC{Command: request, RespChan: responses}
	select {
	case response := <-responses:
		if response.Error == nil {
			message := Message{Call: call}
			message.Voted, _ = response.Response.(*raft.RequestVoteResponse)
			message.Appended, _ = response.Response.(*raft.AppendEntriesResponse)
			t.send(from, message)
		}
	case <-t.closed:
	}
}

func (t *Transport) send(to int, message Message) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.sends = append(t.sends, Send{to, message, label(message)})
}

func (t *Transport) takeSends() []Send {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	sends := t.sends
	t.sends = nil
	return sends
}

// label is what a diagram shows of a message.
func label(m Message) string {
	switch {
	case m.Vote != nil:
		return fmt.Sprintf("vote? term %d", m.Vote.Term)
	case m.Voted != nil:
		return fmt.Sprintf("vote %t, term %d", m.Voted.Granted, m.Voted.Term)
	case m.Append != nil:
		return fmt.Sprintf("append term %d", m.Append.Term)
	default:
		return fmt.Sprintf("appended %t, term %d", m.Appended.Success, m.Appended.Term)
	}
}

// The methods below are those of raft.Transport.

func (t *Transport) RequestVote(_ raft.ServerID, to raft.ServerAddress,
	request *raft.RequestVoteRequest, response *raft.RequestVoteResponse) error {
	message, err := t.call(number(to), Message{Vote: request})
	if err == nil {
		*response = *message.Voted
	}
	return err
}

func (t *Transport) AppendEntries(_ raft.ServerID, to raft.ServerAddress,
	request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	sent := *request // The library reuses its request, and a send is written only at the end of the step.
	message, err := t.call(number(to), Message{Append: &sent})
	if err == nil {
		*response = *message.Appended
	}
	return err
}

func (t *Transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t *Transport) Consumer() <-chan raft.RPC                               { return t.requests }
func (t *Transport) LocalAddr() raft.ServerAddress                           { return address(t.me) }
func (t *Transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }
func (t *Transport) DecodePeer(peer []byte) raft.ServerAddress               { return raft.ServerAddress(peer) }
func (t *Transport) SetHeartbeatHandler(func(raft.RPC))                      {}
