package main

import "github.com/hashicorp/raft"

// The keys under which the library keeps its term and its vote.
var (
	termKey      = []byte("CurrentTerm")
	voteTermKey  = []byte("LastVoteTerm")
	candidateKey = []byte("LastVoteCand")
)

// Disk is what survives a crash.
type Disk struct {
	Life      int // counts the starts, so that a late answer to an earlier life is ignored
	Log       []raft.Log
	Term      uint64
	VoteTerm  uint64
	Candidate string
}

// Stores are the library's stores in memory, whose contents go to Conclave's disk after each step.
type Stores struct {
	log, stable  *raft.InmemStore
	life         int
	volatileVote bool
}

func openStores(disk Disk, volatileVote bool) *Stores {
	s := &Stores{raft.NewInmemStore(), raft.NewInmemStore(), disk.Life + 1, volatileVote}
	for _, entry := range disk.Log {
		must(s.log.StoreLog(&entry))
	}
	must(s.stable.SetUint64(termKey, disk.Term))
	if disk.Candidate != "" {
		must(s.stable.SetUint64(voteTermKey, disk.VoteTerm))
		must(s.stable.Set(candidateKey, []byte(disk.Candidate)))
	}
	return s
}

// durable returns what a crash would leave of the stores. An InmemStore fails only for what it does not have.
func (s *Stores) durable() Disk {
	last, _ := s.log.LastIndex()
	disk := Disk{Life: s.life, Log: make([]raft.Log, last)}
	for i := range disk.Log {
		must(s.log.GetLog(uint64(i+1), &disk.Log[i]))
	}
	if s.volatileVote {
		return disk // The mistake: the log is in a file, but the StableStore is only in memory.
	}
	candidate, _ := s.stable.Get(candidateKey)
	disk.Term, disk.Candidate = s.term(), string(candidate)
	disk.VoteTerm, _ = s.stable.GetUint64(voteTermKey)
	return disk
}

func (s *Stores) term() uint64 {
	term, _ := s.stable.GetUint64(termKey)
	return term
}
