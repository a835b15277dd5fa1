// An adapter for the library liferaft: one member of a cluster, which reads an event and writes a reply.
//
// The library uses promises and setTimeout. The adapter replaces setTimeout, so that Conclave fires the timers,
// and ends a step when all promises have settled. It reports its state, which lets Conclave search all runs.
"use strict";

const readline = require("node:readline");
const Raft = require("liferaft");

const HEARTBEAT = 50;
const ELECTION = [150, 300];

globalThis.setTimeout = (fire, ms) => ({ fire, ms });
globalThis.clearTimeout = () => {};

/** The library needs a log to handle a heartbeat. Nobody submits a command, so the log stays empty. */
class EmptyLog {
  committedIndex = 0;

  async getLastInfo() {
    return { index: 0, term: 0, committedIndex: 0 };
  }
}

class Node extends Raft {
  /** The library would draw a random timeout. This one stands for the whole range, from which Conclave chooses. */
  timeout() {
    return ELECTION[0];
  }
}

/** One life of a node. The library needs addresses that are not empty, so they are numbers as text. */
class Member {
  sends = [];
  timers = new Map(); // by name, as last reported

  constructor({ me, n }) {
    this.raft = new Node(String(me), { heartbeat: HEARTBEAT, Log: EmptyLog });
    for (let other = 0; other < n; other++) {
      this.raft.join(String(other), (packet) => this.send(other, packet));
    }
  }

  send(to, packet) {
    const refusal = packet.data?.granted === false ? ", refused" : "";
    this.sends.push({ to, message: packet, label: `${packet.type} term ${packet.term}${refusal}` });
  }

  receive(from, packet) {
    // The library's other answers only report errors.
    this.raft.emit("data", packet, (answer) => answer?.type === "voted" && this.send(from, answer));
  }

  expire(name) {
    const timer = this.timers.get(name);
    this.timers.delete(name);
    timer.fire();
  }

  /** Return the timers that the library has started or cancelled since the last reply. */
  changedTimers() {
    const running = new Map(Object.entries(this.raft.timers.timers).map(([name, { timer }]) => [name, timer]));
    const changes = {};
    for (const name of this.timers.keys()) {
      if (!running.has(name)) changes[name] = null;
    }
    for (const [name, timer] of running) {
      if (timer !== this.timers.get(name)) changes[name] = timer.ms === HEARTBEAT ? HEARTBEAT : ELECTION;
    }
    this.timers = running;
    return changes;
  }

  /** The library may name itself in `leader` although it has stepped down. */
  leader() {
    const { state, leader, address } = this.raft;
    if (state === Raft.LEADER) return Number(address);
    return leader && leader !== address ? Number(leader) : null;
  }

  /** The reply has no disk, because the library stores neither its term nor its vote. */
  reply() {
    const { state, term, leader, votes } = this.raft;
    return {
      send: this.sends.splice(0),
      timers: this.changedTimers(),
      leader: this.leader(),
      term,
      values: { votes: votes.granted },
      state: [state, term, leader, votes],
    };
  }
}

async function main() {
  let member;
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const event = JSON.parse(line);
    if (event.event === "start") member = new Member(event);
    if (event.event === "message") member.receive(event.from, event.message);
    if (event.event === "timer") member.expire(event.name);
    await new Promise(setImmediate); // This runs after all promises that can settle.

    const reply = member.reply();
    if (event.event === "start") reply.reusable = true;
    process.stdout.write(JSON.stringify(reply) + "\n");
  }
}

main();
