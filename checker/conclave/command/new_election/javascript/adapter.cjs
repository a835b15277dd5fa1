// The adapter between the election and Conclave: it reads an event, and writes a reply ("conclave help protocol").
"use strict";

const readline = require("node:readline");
const { Election } = require("./election.cjs");

let election;
let reply; // collects what the node does in a step

const host = {
  send(to, message) {
    reply.send.push({ to, message, label: `${message.kind} term ${message.term}` });
  },
  store(ballot) {
    reply.disk = ballot;
  },
  setTimer(name, least, most) {
    reply.timers = { election: null, heartbeat: null, [name]: [least, most] }; // null cancels a timer
  },
};

function handle(event) {
  if (event.event === "start") {
    election = new Election(host, event.me, event.n, event.parameters.durable ? event.disk : null);
    reply.reusable = true; // This process can start another life.
  } else if (event.event === "message") {
    election.receive(event.from, event.message);
  } else if (event.event === "timer") {
    election.timeOut();
  }
}

/** Return all that the node's future depends on. Conclave needs it only for a search of all runs. */
function state() {
  const { ballot, leader, voters } = election;
  return { ballot, leader, voters: voters && [...voters].sort() };
}

async function main() {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    reply = { send: [] };
    handle(JSON.parse(line));
    await new Promise(setImmediate); // The step ends when all promises that can settle have done so.
    Object.assign(reply, { leader: election.leader, term: election.ballot.term, state: state() });
    process.stdout.write(JSON.stringify(reply) + "\n"); // Standard output is for replies: log with console.error.
  }
}

main();
