"""The ring election with crashes and restarts in Promela, Murphi and TLA+, as in ``models/ring.py``.

A Promela message is a number: a bit for COORDINATOR, the leader (0 for ELECTION), and a bit for each visited node.
Links hold ``room`` messages, which must suffice. There are no wrong suspicions and no timeouts.
"""

from dataclasses import dataclass

from benchmarks.promela import process, processes


@dataclass(frozen=True)
class Ring:
    """An instance of the model. With ``starts_led``, all nodes initially follow the highest one."""

    n: int
    crashes: int
    restarts: int
    starts_led: bool
    room: int

    def conclave(self) -> list[str]:
        """Return the arguments of ``conclave run`` that check safety for this instance."""
        beginning = ["beginning=leader"] if self.starts_led else []
        parameters = [f"n={self.n}", f"crashes={self.crashes}", f"restarts={self.restarts}", *beginning]
        return ["ring", *parameters, "--property", "uniqueness"]

    @property
    def _leader_unit(self) -> int:
        """The lowest bit of the leader field in a message."""
        return 1 << self.n

    @property
    def _coordinator_bit(self) -> int:
        return self._leader_unit << (self.n - 1).bit_length()

    @property
    def _max_message(self) -> int:
        return 2 * self._coordinator_bit - 1

    def promela(self, per_node: bool = False) -> str:
        """Return the Promela model. Channels are exclusive, but no step is local: nodes read who is alive."""
        n = self.n
        nodes = range(n)
        pairs = [(i, j) for i in nodes for j in nodes if i != j]
        nobody = n
        message_type = "byte" if self._max_message < 256 else "short"
        first = n - 1 if self.starts_led else nobody
        lines = [f"bool alive[{n}] = true, waiting[{n}];", f"byte leader[{n}] = {first};"]
        lines += [f"byte crashes_left = {self.crashes}, restarts_left = {self.restarts};", "hidden short c, h;"]
        lines += [f"chan q{i}{j} = [{self.room}] of {{ {message_type} }};" for i, j in pairs]

        def pass_on(i: int, message: str, alone: str) -> str:
            branches = []
            for k in range(1, n):
                j = (i + k) % n
                branches.append(f":: alive[{j}] -> assert(nfull(q{i}{j})); q{i}{j}!({message}) | {1 << i}")
            text = alone
            for branch in reversed(branches):
                text = f"if {branch} :: else -> {text} fi"
            return text

        def conclude(i: int, message: str) -> str:
            highest = f"h = {i}; " + " ".join(
                f"if :: ({message}) & {1 << j} -> h = {j} :: else fi;" for j in range(i + 1, n)
            )
            announcement = f"{self._coordinator_bit} | (h * {self._leader_unit})"
            return f"{highest} waiting[{i}] = false; leader[{i}] = h; {pass_on(i, announcement, 'skip')}"

        def join(i: int, message: str) -> str:
            return pass_on(i, message, conclude(i, message))

        steps: list[list[str]] = [[] for _ in nodes]
        for i in nodes:
            down = [f"(leader[{i}] == {j} && !alive[{j}])" for j in nodes if j != i]
            no_leader = " || ".join([f"leader[{i}] == {nobody}", *down])
            begin = f"leader[{i}] = {nobody}; waiting[{i}] = true; {join(i, str(1 << i))}"
            steps[i].append(f"alive[{i}] && !waiting[{i}] && ({no_leader}) -> {begin}")
            drops = "; ".join(f"do :: nempty(q{j}{i}) -> q{j}{i}?c :: true -> break od" for j in nodes if j != i)
            crash = f"crashes_left--; alive[{i}] = false; waiting[{i}] = false; leader[{i}] = {nobody}; {drops}; c = 0"
            steps[i].append(f"alive[{i}] && crashes_left > 0 -> {crash}")
            steps[i].append(f"!alive[{i}] && restarts_left > 0 -> restarts_left--; alive[{i}] = true")
        for j, i in pairs:
            leader = f"(c / {self._leader_unit}) & {self._coordinator_bit // self._leader_unit - 1}"
            follow = f"waiting[{i}] = false; leader[{i}] = {leader}; {pass_on(i, 'c', 'skip')}"
            steps[i].append(f"""alive[{i}] && nempty(q{j}{i}) -> q{j}{i}?c;
       if
       :: c & {1 << i} -> if :: !(c & {self._coordinator_bit}) -> {conclude(i, "c")} :: else fi
       :: else -> if :: !(c & {self._coordinator_bit}) -> {join(i, "c")} :: else -> {follow} fi
       fi""")
        if not per_node:
            return "\n".join([*lines, processes(steps, per_node)])
        for i in nodes:
            exclusive = " ".join(f"xr q{j}{i}; xs q{i}{j};" for j in nodes if j != i)
            lines.append(process(f"node{i}", steps[i], exclusive))
        return "\n".join(lines)

    def murphi(self) -> str:
        """Return the Murphi model. Queues are arrays of records, filled from the front and padded with zeros."""
        first = "n - 1" if self.starts_led else "nobody"
        return f"""const
  n: {self.n};
  nobody: {self.n};
  room: {self.room};
type
  node: 0..n-1;
  belief: 0..n;
  list: array[node] of boolean;
  message: record coordinator: boolean; leader: belief; passed: list; end;
var
  alive: array[node] of boolean;
  waiting: array[node] of boolean;
  leader: array[node] of belief;
  crashes_left: 0..{max(self.crashes, 1)};
  restarts_left: 0..{max(self.restarts, 1)};
  len: array[node] of array[node] of 0..room;
  q: array[node] of array[node] of array[0..room-1] of message;

function pass_on(i: node; m: message): boolean;
var
  j: node;
  sent: boolean;
begin
  sent := false;
  for k: 1..n-1 do
    if !sent then
      j := (i + k) % n;
      if alive[j] then
        assert len[i][j] < room "the link is full";
        q[i][j][len[i][j]] := m;
        q[i][j][len[i][j]].passed[i] := true;
        len[i][j] := len[i][j] + 1;
        sent := true;
      end;
    end;
  end;
  return sent;
end;

procedure conclude(i: node; m: message);
var
  told: message;
  sent: boolean;
begin
  clear told;
  told.coordinator := true;
  told.leader := i;
  for j: node do if m.passed[j] & j > told.leader then told.leader := j; end; end;
  waiting[i] := false;
  leader[i] := told.leader;
  sent := pass_on(i, told);
end;

procedure join(i: node; m: message);
begin
  if !pass_on(i, m) then conclude(i, m); end;
end;

ruleset i: node do
  rule "notice" alive[i] & !waiting[i] & (leader[i] = nobody | !alive[leader[i]]) ==>
  var m: message;
  begin
    leader[i] := nobody;
    waiting[i] := true;
    clear m;
    m.passed[i] := true;
    join(i, m);
  end;
  rule "crash" alive[i] & crashes_left > 0 ==>
  begin
    crashes_left := crashes_left - 1;
    alive[i] := false;
    waiting[i] := false;
    leader[i] := nobody;
    for j: node do clear q[j][i]; clear len[j][i]; end;
  end;
  rule "restart" !alive[i] & restarts_left > 0 ==>
  begin
    restarts_left := restarts_left - 1;
    alive[i] := true;
  end;
end;

ruleset i: node do
  ruleset j: node do
    rule "message" alive[i] & len[j][i] > 0 ==>
    var m: message; sent: boolean;
    begin
      m := q[j][i][0];
      for p: 0..room-2 do q[j][i][p] := q[j][i][p + 1]; end;
      clear q[j][i][room - 1];
      len[j][i] := len[j][i] - 1;
      if m.passed[i] then
        if !m.coordinator then conclude(i, m); end;
      elsif !m.coordinator then
        join(i, m);
      else
        waiting[i] := false;
        leader[i] := m.leader;
        sent := pass_on(i, m);
      end;
    end;
  end;
end;

startstate
begin
  for i: node do
    alive[i] := true;
    waiting[i] := false;
    leader[i] := {first};
  end;
  crashes_left := {self.crashes};
  restarts_left := {self.restarts};
  clear len;
  clear q;
end;

invariant "leaders are alive" forall i: node do leader[i] = i -> alive[i] end;
"""

    def tla(self) -> str:
        """Return the TLA+ model, with one sequence of records as the queue for each pair of nodes."""
        first = "N - 1" if self.starts_led else "N"
        return f"""---- MODULE model ----
EXTENDS Naturals, Sequences
N == {self.n}
Node == 0..N-1
Pair == {{p \\in Node \\X Node : p[1] # p[2]}}
VARIABLES alive, waiting, leader, crashes, restarts, q
Steps(i) == {{k \\in 1..N-1 : alive[(i + k) % N]}}
Successor(i) == (i + CHOOSE k \\in Steps(i) : \\A other \\in Steps(i) : k <= other) % N
Passed(rest, i, m) ==
  IF Steps(i) = {{}} THEN rest
  ELSE [rest EXCEPT ![<<i, Successor(i)>>] = Append(@, [m EXCEPT !.passed = @ \\cup {{i}}])]
Follow(i, who) == waiting' = [waiting EXCEPT ![i] = FALSE] /\\ leader' = [leader EXCEPT ![i] = who]
Conclude(i, rest, m) ==
  LET on == m.passed \\cup {{i}}
      highest == CHOOSE j \\in on : \\A other \\in on : j >= other
  IN /\\ Follow(i, highest)
     /\\ q' = Passed(rest, i, [coordinator |-> TRUE, leader |-> highest, passed |-> {{}}])
Notice(i) ==
  /\\ alive[i] /\\ ~waiting[i]
  /\\ IF leader[i] = N THEN TRUE ELSE ~alive[leader[i]]
  /\\ LET m == [coordinator |-> FALSE, leader |-> 0, passed |-> {{i}}]
     IN IF Steps(i) = {{}} THEN Conclude(i, q, m)
        ELSE /\\ leader' = [leader EXCEPT ![i] = N]
             /\\ waiting' = [waiting EXCEPT ![i] = TRUE]
             /\\ q' = Passed(q, i, m)
  /\\ UNCHANGED <<alive, crashes, restarts>>
Crash(i) ==
  /\\ alive[i] /\\ crashes > 0
  /\\ crashes' = crashes - 1
  /\\ alive' = [alive EXCEPT ![i] = FALSE]
  /\\ waiting' = [waiting EXCEPT ![i] = FALSE]
  /\\ leader' = [leader EXCEPT ![i] = N]
  /\\ q' = [p \\in Pair |-> IF p[2] = i THEN <<>> ELSE q[p]]
  /\\ UNCHANGED restarts
Restart(i) ==
  /\\ ~alive[i] /\\ restarts > 0
  /\\ restarts' = restarts - 1
  /\\ alive' = [alive EXCEPT ![i] = TRUE]
  /\\ UNCHANGED <<waiting, leader, crashes, q>>
Arrive(j, i) ==
  /\\ alive[i] /\\ q[<<j, i>>] # <<>>
  /\\ LET m == Head(q[<<j, i>>])
         rest == [q EXCEPT ![<<j, i>>] = Tail(@)]
     IN IF i \\in m.passed
        THEN IF m.coordinator THEN q' = rest /\\ UNCHANGED <<waiting, leader>> ELSE Conclude(i, rest, m)
        ELSE IF m.coordinator THEN Follow(i, m.leader) /\\ q' = Passed(rest, i, m)
        ELSE IF Steps(i) = {{}} THEN Conclude(i, rest, m)
        ELSE q' = Passed(rest, i, m) /\\ UNCHANGED <<waiting, leader>>
  /\\ UNCHANGED <<alive, crashes, restarts>>
Init ==
  /\\ alive = [i \\in Node |-> TRUE]
  /\\ waiting = [i \\in Node |-> FALSE]
  /\\ leader = [i \\in Node |-> {first}]
  /\\ crashes = {self.crashes} /\\ restarts = {self.restarts}
  /\\ q = [p \\in Pair |-> <<>>]
Next ==
  \\/ \\E i \\in Node : Notice(i) \\/ Crash(i) \\/ Restart(i)
  \\/ \\E p \\in Pair : Arrive(p[1], p[2])
Safe == \\A i \\in Node : leader[i] = i => alive[i]
====
"""
