// Elects a leader as Raft does: in each term, a node votes once, and a majority of votes wins.
//
// It knows nothing of Conclave. All that connects it to the world comes from its host:
//   host.send(to, message)
//   host.store(ballot)                  returns when the term and the vote are durable
//   host.setTimer(name, least, most)    calls timeOut() after a random number of milliseconds, and replaces the last timer
"use strict";

const HEARTBEAT = 50;
const PATIENCE = 150; // A follower waits for a leader between once and twice as long.

class Election {
  leader = null;
  voters = null; // is a set while the node is a candidate

  /** `ballot` is what the node has last stored, or null. */
  constructor(host, me, n, ballot) {
    Object.assign(this, { host, me, n });
    this.ballot = ballot ?? { term: 0, vote: null };
    this.awaitLeader();
  }

  timeOut() {
    if (this.leader === this.me) return this.lead();
    this.leader = null;
    this.voters = new Set();
    this.store(this.ballot.term + 1, this.me);
    this.broadcast("ask");
    this.awaitLeader();
    this.count(this.me);
  }

  receive(from, { kind, term }) {
    if (term < this.ballot.term) return;
    if (term > this.ballot.term) {
      this.follow(null);
      this.store(term, null);
    }
    if (kind === "ask" && this.ballot.vote === null) {
      this.store(term, from);
      this.host.send(from, { kind: "vote", term });
    } else if (kind === "vote" && this.voters) {
      this.count(from);
    } else if (kind === "heartbeat") {
      this.follow(from);
    }
  }

  count(voter) {
    this.voters.add(voter);
    if (this.voters.size > this.n / 2) this.lead();
  }

  lead() {
    this.leader = this.me;
    this.voters = null;
    this.broadcast("heartbeat");
    this.host.setTimer("heartbeat", HEARTBEAT, HEARTBEAT);
  }

  follow(leader) {
    this.leader = leader;
    this.voters = null;
    this.awaitLeader();
  }

  awaitLeader() {
    this.host.setTimer("election", PATIENCE, 2 * PATIENCE);
  }

  store(term, vote) {
    this.ballot = { term, vote };
    this.host.store(this.ballot);
  }

  broadcast(kind) {
    for (let to = 0; to < this.n; to++) {
      if (to !== this.me) this.host.send(to, { kind, term: this.ballot.term });
    }
  }
}

module.exports = { Election };
