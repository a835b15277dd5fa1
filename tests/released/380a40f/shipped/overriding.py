from conclave.models.bully import Bully
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.echo import Echo
from conclave.models.franklin import Franklin
from conclave.models.garcia_molina import GarciaMolina
from conclave.models.hirschberg_sinclair import HirschbergSinclair
from conclave.models.invitation import Invitation
from conclave.models.itai_rodeh import ItaiRodeh
from conclave.models.kubernetes import Kubernetes
from conclave.models.lamport import LamportLiteral
from conclave.models.lamport import Lamport
from conclave.models.latch import Latch
from conclave.models.lease import Lease
from conclave.models.lock import Lock
from conclave.models.locking_lease import LockingLease
from conclave.models.patroni import Patroni
from conclave.models.paxos import Paxos
from conclave.models.peterson import Peterson
from conclave.models.promotion import Promotion
from conclave.models.raft import Raft
from conclave.models.raft_log import RaftLog
from conclave.models.raft_members import RaftMembers
from conclave.models.raft_members import RaftJoint
from conclave.models.raft_timeouts import RaftTimeouts
from conclave.models.randomized import Randomized
from conclave.models.redlock import Redlock
from conclave.models.ring import Ring
from conclave.models.sentinel import Sentinel
from conclave.models.zookeeper import Zookeeper


class MyBully(Bully):
    def faults(self):
        return super().faults()

    def room(self):
        return super().room()

    def check_parameters(self):
        super().check_parameters()

    def notice(self, i):
        super().notice(i)

    def no_answer(self, i):
        super().no_answer(i)

    def no_coordinator(self, i):
        super().no_coordinator(i)

    def on_message(self, i, sender, kind):
        super().on_message(i, sender, kind)

    def is_above(self, j, i):
        return super().is_above(j, i)

    def start(self, i):
        super().start(i)

    def lead(self, i):
        super().lead(i)

    def tell(self, i, j, kind):
        super().tell(i, j, kind)

    def is_gone(self, i, j):
        return super().is_gone(i, j)

    def is_overdue(self, i, j):
        return super().is_overdue(i, j)

    def is_silent(self, i, j):
        return super().is_silent(i, j)

    def forget(self, i):
        super().forget(i)

    def wake(self, i):
        super().wake(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def is_rightful(self, i):
        return super().is_rightful(i)

    def on_the_way(self, i, j, kind):
        return super().on_the_way(i, j, kind)



class MyChangRoberts(ChangRoberts):
    def stand(self, i):
        super().stand(i)

    def on_identity(self, i, sender, candidate):
        super().on_identity(i, sender, candidate)

    def take_part(self, i, candidate):
        super().take_part(i, candidate)

    def win(self, i):
        super().win(i)

    def hear_of(self, i, elected):
        super().hear_of(i, elected)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def announces(self):
        return super().announces()

    def check_parameters(self):
        super().check_parameters()

    def is_rightful(self, i):
        return super().is_rightful(i)



class MyEcho(Echo):
    def check_parameters(self):
        super().check_parameters()

    def are_linked(self, i, j):
        return super().are_linked(i, j)

    def is_connected(self):
        return super().is_connected()

    def stand(self, i):
        super().stand(i)

    def on_message(self, i, sender, message):
        super().on_message(i, sender, message)

    def join(self, i, parent, wave):
        super().join(i, parent, wave)

    def echo(self, i, wave):
        super().echo(i, wave)

    def hear_of(self, i, elected):
        super().hear_of(i, elected)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def is_rightful(self, i):
        return super().is_rightful(i)

    def leader_of(self, i):
        return super().leader_of(i)



class MyFranklin(Franklin):
    def stand(self, i):
        super().stand(i)

    def begin_round(self, i):
        super().begin_round(i)

    def on_message(self, i, sender, message):
        super().on_message(i, sender, message)

    def end_round(self, i, beaten):
        super().end_round(i, beaten)

    def hear_of(self, i, sender, elected):
        super().hear_of(i, sender, elected)

    def pass_on(self, i, sender, message):
        super().pass_on(i, sender, message)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def check_parameters(self):
        super().check_parameters()

    def leader_of(self, i):
        return super().leader_of(i)

    def is_rightful(self, i):
        return super().is_rightful(i)



class MyGarciaMolina(GarciaMolina):
    def check_parameters(self):
        super().check_parameters()

    def time_out(self, i):
        super().time_out(i)

    def check(self, i, j):
        super().check(i, j)

    def is_abandoned(self, i):
        return super().is_abandoned(i)

    def begin(self, i):
        super().begin(i)

    def ask(self, i, last):
        super().ask(i, last)

    def halt(self, i, last):
        super().halt(i, last)

    def announce(self, i, last):
        super().announce(i, last)

    def finish(self, i, last):
        super().finish(i, last)

    def stop(self, i):
        super().stop(i)

    def is_above(self, j, i):
        return super().is_above(j, i)

    def is_next(self, j, i):
        return super().is_next(j, i)

    def is_highest_halted(self, i, j, last):
        return super().is_highest_halted(i, j, last)

    def call(self, i, j, request):
        super().call(i, j, request)

    def is_calling(self, i, j):
        return super().is_calling(i, j)

    def is_answer(self, i, j):
        return super().is_answer(i, j)

    def no_answer(self, i, j):
        super().no_answer(i, j)

    def on_message(self, i, sender, kind):
        super().on_message(i, sender, kind)

    def on_answer(self, i, j):
        super().on_answer(i, j)

    def on_halt(self, i, sender):
        super().on_halt(i, sender)

    def on_new_coordinator(self, i, sender):
        super().on_new_coordinator(i, sender)

    def on_ready(self, i, sender):
        super().on_ready(i, sender)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def is_rightful(self, i):
        return super().is_rightful(i)



class MyHirschbergSinclair(HirschbergSinclair):
    def stand(self, i):
        super().stand(i)

    def look(self, i, reach):
        super().look(i, reach)

    def on_message(self, i, sender, message):
        super().on_message(i, sender, message)

    def on_probe(self, i, sender, probe):
        super().on_probe(i, sender, probe)

    def on_answer(self, i, kind):
        super().on_answer(i, kind)

    def lose(self, i):
        super().lose(i)

    def hear_of(self, i, sender, elected):
        super().hear_of(i, sender, elected)

    def pass_on(self, i, sender, message):
        super().pass_on(i, sender, message)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def is_largest(self, identity):
        return super().is_largest(identity)

    def check_parameters(self):
        super().check_parameters()

    def leader_of(self, i):
        return super().leader_of(i)

    def is_rightful(self, i):
        return super().is_rightful(i)



class MyInvitation(Invitation):
    def check_parameters(self):
        super().check_parameters()

    def merge(self, i):
        super().merge(i)

    def finds(self, i, j):
        return super().finds(i, j)

    def would_go_first(self, i, j):
        return super().would_go_first(i, j)

    def reorganize(self, i):
        super().reorganize(i)

    def no_answer(self, i):
        super().no_answer(i)

    def waits_in_vain(self, j, i):
        return super().waits_in_vain(j, i)

    def time_out(self, i):
        super().time_out(i)

    def on_call(self, i, sender, call):
        super().on_call(i, sender, call)

    def accept(self, i, coordinator, number):
        super().accept(i, coordinator, number)

    def call(self, i, j, kind, coordinator, number):
        super().call(i, j, kind, coordinator, number)

    def found(self, i):
        super().found(i)

    def unused_number(self, i):
        return super().unused_number(i)

    def is_in_group(self, j, coordinator, number):
        return super().is_in_group(j, coordinator, number)

    def speaks_of(self, j, coordinator, number):
        return super().speaks_of(j, coordinator, number)

    def forget(self, i):
        super().forget(i)

    def wake(self, i):
        super().wake(i)

    def is_one_group(self):
        return super().is_one_group()

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def term_of(self, i):
        return super().term_of(i)



class MyItaiRodeh(ItaiRodeh):
    def draw(self, i, number):
        super().draw(i, number)

    def show(self, i, number):
        super().show(i, number)

    def on_token(self, i, sender, token):
        super().on_token(i, sender, token)

    def on_own(self, i, unique):
        super().on_own(i, unique)

    def retire(self, i, status):
        super().retire(i, status)

    def send_on(self, i, number, hops, unique):
        super().send_on(i, number, hops, unique)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def announces(self):
        return super().announces()



class MyKubernetes(Kubernetes):
    def check_parameters(self):
        super().check_parameters()

    def see_record(self, i):
        super().see_record(i)

    def take(self, i):
        super().take(i)

    def renew(self, i):
        super().renew(i)

    def give_up(self, i):
        super().give_up(i)

    def update(self, i):
        super().update(i)

    def tries_for(self):
        return super().tries_for()

    def outage(self, i):
        super().outage(i)

    def outage_ends(self, i):
        super().outage_ends(i)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def announces(self):
        return super().announces()



class MyLamportLiteral(LamportLiteral):
    def room(self):
        return super().room()

    def tick(self, i):
        super().tick(i)

    def stand(self, i):
        super().stand(i)

    def win(self, i):
        super().win(i)

    def on_message(self, i, sender, message):
        super().on_message(i, sender, message)

    def may_stand(self, i):
        return super().may_stand(i)

    def stand_for_election(self, i):
        super().stand_for_election(i)

    def announce(self, i):
        super().announce(i)

    def on_candidate(self, i, sender, time, own):
        super().on_candidate(i, sender, time, own)

    def on_objection(self, i, sender, time):
        super().on_objection(i, sender, time)

    def on_victory(self, i, sender, time):
        super().on_victory(i, sender, time)

    def broadcast(self, i, kind, time):
        super().broadcast(i, kind, time)

    def tell(self, i, j, kind, time):
        super().tell(i, j, kind, time)

    def is_silent(self, i, j):
        return super().is_silent(i, j)

    def is_answer(self, kind):
        return super().is_answer(kind)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)



class MyLamport(Lamport):
    def may_stand(self, i):
        return super().may_stand(i)

    def stand_for_election(self, i):
        super().stand_for_election(i)

    def announce(self, i):
        super().announce(i)

    def on_candidate(self, i, sender, time, own):
        super().on_candidate(i, sender, time, own)

    def answer(self, i, sender, time):
        super().answer(i, sender, time)

    def object_to(self, i, sender):
        super().object_to(i, sender)

    def on_objection(self, i, sender, time):
        super().on_objection(i, sender, time)

    def give_way(self, i, sender, time):
        super().give_way(i, sender, time)

    def on_victory(self, i, sender, time):
        super().on_victory(i, sender, time)

    def beats(self, time, i, other, j):
        return super().beats(time, i, other, j)

    def follows_another(self, i, sender):
        return super().follows_another(i, sender)

    def is_answer(self, kind):
        return super().is_answer(kind)

    def forget(self, i):
        super().forget(i)

    def wake(self, i):
        super().wake(i)

    def is_candidate(self, i):
        return super().is_candidate(i)

    def has_to_wait(self, i, j):
        return super().has_to_wait(i, j)

    def room(self):
        return super().room()

    def tick(self, i):
        super().tick(i)

    def stand(self, i):
        super().stand(i)

    def win(self, i):
        super().win(i)

    def on_message(self, i, sender, message):
        super().on_message(i, sender, message)

    def broadcast(self, i, kind, time):
        super().broadcast(i, kind, time)

    def tell(self, i, j, kind, time):
        super().tell(i, j, kind, time)

    def is_silent(self, i, j):
        return super().is_silent(i, j)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)



class MyLatch(Latch):
    def create_file(self, i):
        super().create_file(i)

    def list_files(self, i):
        super().list_files(i)

    def watched(self, place):
        return super().watched(place)

    def watch_file(self, i):
        super().watch_file(i)

    def missed(self, i):
        return super().missed(i)

    def on_event(self, i):
        super().on_event(i)

    def on_expired(self, i):
        super().on_expired(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)



class MyLease(Lease):
    def ask(self, i):
        super().ask(i)

    def on_statement(self, database, sender, message):
        super().on_statement(database, sender, message)

    def on_granted(self, i, sender, message):
        super().on_granted(i, sender, message)

    def write(self, i):
        super().write(i)

    def is_idle(self, i):
        return super().is_idle(i)

    def is_led(self):
        return super().is_led()

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def announces(self):
        return super().announces()



class MyLock(Lock):
    def look(self, i):
        super().look(i)

    def acquire(self, i):
        super().acquire(i)

    def take(self, i):
        return super().take(i)

    def resign(self, i):
        super().resign(i)

    def release(self, i):
        super().release(i)

    def is_own(self, i):
        return super().is_own(i)

    def on_expired(self, i):
        super().on_expired(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)



class MyLockingLease(LockingLease):
    def refines_lock(self):
        return super().refines_lock()

    def ask(self, i):
        super().ask(i)

    def on_statement(self, database, sender, message):
        super().on_statement(database, sender, message)

    def on_granted(self, i, sender, message):
        super().on_granted(i, sender, message)

    def write(self, i):
        super().write(i)

    def is_idle(self, i):
        return super().is_idle(i)

    def is_led(self):
        return super().is_led()

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def announces(self):
        return super().announces()



class MyPatroni(Patroni):
    def acts(self, i):
        return super().acts(i)

    def take(self, i):
        super().take(i)

    def renews(self):
        return super().renews()

    def look(self, i):
        super().look(i)

    def resume(self, i):
        super().resume(i)

    def hang(self, i):
        super().hang(i)

    def go_on(self, i):
        super().go_on(i)

    def outage(self, i):
        super().outage(i)

    def outage_ends(self, i):
        super().outage_ends(i)

    def hand_over(self, i):
        super().hand_over(i)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)



class MyPaxos(Paxos):
    def prepare(self, i):
        super().prepare(i)

    def on_answer(self, i, sender, message):
        super().on_answer(i, sender, message)

    def on_promise(self, i, sender, vote):
        super().on_promise(i, sender, vote)

    def on_vote(self, i, sender):
        super().on_vote(i, sender)

    def is_majority(self, nodes):
        return super().is_majority(nodes)

    def rest(self, i):
        super().rest(i)

    def is_silent(self, i, j):
        return super().is_silent(i, j)

    def on_request(self, i, sender, message):
        super().on_request(i, sender, message)

    def accept(self, i, vote):
        super().accept(i, vote)

    def follow(self, i, proposer, round):
        super().follow(i, proposer, round)

    def is_above(self, round, proposer, i):
        return super().is_above(round, proposer, i)

    def is_own(self, round, proposer, i):
        return super().is_own(round, proposer, i)

    def is_later(self, vote, other):
        return super().is_later(vote, other)

    def is_before(self, round, proposer, other_round, other):
        return super().is_before(round, proposer, other_round, other)

    def broadcast(self, i, kind, value):
        super().broadcast(i, kind, value)

    def tell(self, i, j, kind, round, value, vote):
        super().tell(i, j, kind, round, value, vote)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def can_elect(self):
        return super().can_elect()

    def is_decided(self):
        return super().is_decided()

    def is_in(self, vote, round, proposer):
        return super().is_in(vote, round, proposer)

    def has_voted(self, i, round, proposer, value):
        return super().has_voted(i, round, proposer, value)

    def may_vote(self, i, round, proposer, value):
        return super().may_vote(i, round, proposer, value)

    def is_earlier(self, vote, round, proposer):
        return super().is_earlier(vote, round, proposer)

    def has_promised(self, i, round, proposer, latest):
        return super().has_promised(i, round, proposer, latest)



class MyPeterson(Peterson):
    def stand(self, i):
        super().stand(i)

    def begin_phase(self, i, number):
        super().begin_phase(i, number)

    def pass_on(self, i, message):
        super().pass_on(i, message)

    def on_message(self, i, sender, message):
        super().on_message(i, sender, message)

    def on_number(self, i, number):
        super().on_number(i, number)

    def retire(self, i, status):
        super().retire(i, status)

    def is_found(self, i, number):
        return super().is_found(i, number)

    def hear_of(self, i, elected):
        super().hear_of(i, elected)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def check_parameters(self):
        super().check_parameters()

    def leader_of(self, i):
        return super().leader_of(i)

    def is_rightful(self, i):
        return super().is_rightful(i)



class MyPromotion(Promotion):
    def write(self, i, w):
        super().write(i, w)

    def replicate(self, i, j):
        super().replicate(i, j)

    def acknowledge(self, i, w):
        super().acknowledge(i, w)

    def fence(self, i):
        super().fence(i)

    def promote(self, i):
        super().promote(i)

    def rejoin(self, i):
        super().rejoin(i)

    def may_promote(self, i):
        return super().may_promote(i)

    def is_current(self, i):
        return super().is_current(i)

    def talks_to(self, i, j):
        return super().talks_to(i, j)

    def losses_in_words(self):
        return super().losses_in_words()

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def can_elect(self):
        return super().can_elect()



class MyRaft(Raft):
    def began_well(self):
        return super().began_well()

    def timeout(self, i):
        super().timeout(i)

    def early_timeout(self, i):
        super().early_timeout(i)

    def take_over(self, i):
        super().take_over(i)

    def heartbeat(self, i, j):
        super().heartbeat(i, j)

    def lose_quorum(self, i):
        super().lose_quorum(i)

    def on_request(self, i, sender, message):
        super().on_request(i, sender, message)

    def on_answer(self, i, sender, message):
        super().on_answer(i, sender, message)

    def on_leader(self, i, sender, message):
        super().on_leader(i, sender, message)

    def on_vote_request(self, i, candidate, request):
        super().on_vote_request(i, candidate, request)

    def on_pre_vote_request(self, i, candidate, request):
        super().on_pre_vote_request(i, candidate, request)

    def is_free(self, i, candidate):
        return super().is_free(i, candidate)

    def is_fresh(self, i, log):
        return super().is_fresh(i, log)

    def counts(self, i, message):
        return super().counts(i, message)

    def has_won(self, i):
        return super().has_won(i)

    def campaign(self, i):
        super().campaign(i)

    def stand(self, i):
        super().stand(i)

    def ask(self, i, role, kind, term):
        super().ask(i, role, kind, term)

    def lead(self, i):
        super().lead(i)

    def follow(self, i, term, leader):
        super().follow(i, term, leader)

    def tell_all(self, i, kind, term):
        super().tell_all(i, kind, term)

    def tell(self, i, j, kind, term):
        super().tell(i, j, kind, term)

    def has_room(self, i, j):
        return super().has_room(i, j)

    def is_quorum(self, i, count):
        return super().is_quorum(i, count)

    def reaches_quorum(self, i):
        return super().reaches_quorum(i)

    def hears(self, i, leader):
        return super().hears(i, leader)

    def is_in_lease(self, i):
        return super().is_in_lease(i)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def term_of(self, i):
        return super().term_of(i)

    def can_elect(self):
        return super().can_elect()

    def leads_a_quorum(self, i):
        return super().leads_a_quorum(i)

    def logs_in_words(self):
        return super().logs_in_words()

    def votes_of(self, i):
        return super().votes_of(i)

    def has_voted(self, i, term, candidate):
        return super().has_voted(i, term, candidate)



class MyRaftLog(RaftLog):
    def timeout(self, i):
        super().timeout(i)

    def early_timeout(self, i):
        super().early_timeout(i)

    def stand(self, i):
        super().stand(i)

    def request_vote(self, i, j):
        super().request_vote(i, j)

    def may_win_vote(self, i, j):
        return super().may_win_vote(i, j)

    def is_free(self, j, candidate):
        return super().is_free(j, candidate)

    def is_up_to_date(self, candidate, j):
        return super().is_up_to_date(candidate, j)

    def is_quorum(self, i, nodes):
        return super().is_quorum(i, nodes)

    def lead(self, i):
        super().lead(i)

    def write(self, i):
        super().write(i)

    def append(self, i):
        super().append(i)

    def need_room(self, i):
        super().need_room(i)

    def replicate(self, i, j, k):
        super().replicate(i, j, k)

    def heartbeat(self, i, j):
        super().heartbeat(i, j)

    def matches_before(self, i, j, k):
        return super().matches_before(i, j, k)

    def conflicts(self, i, j, k):
        return super().conflicts(i, j, k)

    def cut(self, j, k):
        super().cut(j, k)

    def copy(self, i, j, k):
        super().copy(i, j, k)

    def commit(self, i):
        super().commit(i)

    def may_commit(self, i, k):
        return super().may_commit(i, k)

    def followers_with(self, i, k):
        return super().followers_with(i, k)

    def begins_as_committed(self, j):
        return super().begins_as_committed(j)

    def drop_first(self, j):
        super().drop_first(j)

    def read(self, i):
        super().read(i)

    def may_answer(self, i):
        return super().may_answer(i)

    def has_committed(self, i):
        return super().has_committed(i)

    def talks(self, i, j):
        return super().talks(i, j)

    def hears_from(self, i, leader):
        return super().hears_from(i, leader)

    def follows(self, j, i):
        return super().follows(j, i)

    def enter(self, i, term):
        super().enter(i, term)

    def step_down(self, i):
        super().step_down(i)

    def forget(self, i):
        super().forget(i)

    def lacks(self, i):
        return super().lacks(i)

    def has_uncommitted(self):
        return super().has_uncommitted()

    def has_all_committed(self):
        return super().has_all_committed()

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def term_of(self, i):
        return super().term_of(i)

    def can_elect(self):
        return super().can_elect()



class MyRaftMembers(RaftMembers):
    def members_of(self, i):
        return super().members_of(i)

    def change(self, i, k):
        super().change(i, k)

    def may_change(self, i):
        return super().may_change(i)

    def is_settled(self, i):
        return super().is_settled(i)

    def change_to(self, i, members):
        super().change_to(i, members)

    def append(self, i):
        super().append(i)

    def write_entry(self, i, members):
        super().write_entry(i, members)

    def copy(self, i, j, k):
        super().copy(i, j, k)

    def cut(self, j, k):
        super().cut(j, k)

    def drop_first(self, j):
        super().drop_first(j)

    def is_quorum(self, i, nodes):
        return super().is_quorum(i, nodes)

    def stand(self, i):
        super().stand(i)

    def talks(self, i, j):
        return super().talks(i, j)

    def can_elect(self):
        return super().can_elect()

    def leads(self, i):
        return super().leads(i)

    def timeout(self, i):
        super().timeout(i)

    def early_timeout(self, i):
        super().early_timeout(i)

    def request_vote(self, i, j):
        super().request_vote(i, j)

    def may_win_vote(self, i, j):
        return super().may_win_vote(i, j)

    def is_free(self, j, candidate):
        return super().is_free(j, candidate)

    def is_up_to_date(self, candidate, j):
        return super().is_up_to_date(candidate, j)

    def lead(self, i):
        super().lead(i)

    def write(self, i):
        super().write(i)

    def need_room(self, i):
        super().need_room(i)

    def replicate(self, i, j, k):
        super().replicate(i, j, k)

    def heartbeat(self, i, j):
        super().heartbeat(i, j)

    def matches_before(self, i, j, k):
        return super().matches_before(i, j, k)

    def conflicts(self, i, j, k):
        return super().conflicts(i, j, k)

    def commit(self, i):
        super().commit(i)

    def may_commit(self, i, k):
        return super().may_commit(i, k)

    def followers_with(self, i, k):
        return super().followers_with(i, k)

    def begins_as_committed(self, j):
        return super().begins_as_committed(j)

    def read(self, i):
        super().read(i)

    def may_answer(self, i):
        return super().may_answer(i)

    def has_committed(self, i):
        return super().has_committed(i)

    def hears_from(self, i, leader):
        return super().hears_from(i, leader)

    def follows(self, j, i):
        return super().follows(j, i)

    def enter(self, i, term):
        super().enter(i, term)

    def step_down(self, i):
        super().step_down(i)

    def forget(self, i):
        super().forget(i)

    def lacks(self, i):
        return super().lacks(i)

    def has_uncommitted(self):
        return super().has_uncommitted()

    def has_all_committed(self):
        return super().has_all_committed()

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def term_of(self, i):
        return super().term_of(i)



class MyRaftJoint(RaftJoint):
    def old_of(self, i):
        return super().old_of(i)

    def begin_change(self, i, k, other):
        super().begin_change(i, k, other)

    def end_change(self, i):
        super().end_change(i)

    def may_end(self, i):
        return super().may_end(i)

    def append(self, i):
        super().append(i)

    def copy(self, i, j, k):
        super().copy(i, j, k)

    def cut(self, j, k):
        super().cut(j, k)

    def drop_first(self, j):
        super().drop_first(j)

    def is_quorum(self, i, nodes):
        return super().is_quorum(i, nodes)

    def talks(self, i, j):
        return super().talks(i, j)

    def can_elect(self):
        return super().can_elect()

    def members_of(self, i):
        return super().members_of(i)

    def may_change(self, i):
        return super().may_change(i)

    def is_settled(self, i):
        return super().is_settled(i)

    def change_to(self, i, members):
        super().change_to(i, members)

    def write_entry(self, i, members):
        super().write_entry(i, members)

    def stand(self, i):
        super().stand(i)

    def leads(self, i):
        return super().leads(i)

    def timeout(self, i):
        super().timeout(i)

    def early_timeout(self, i):
        super().early_timeout(i)

    def request_vote(self, i, j):
        super().request_vote(i, j)

    def may_win_vote(self, i, j):
        return super().may_win_vote(i, j)

    def is_free(self, j, candidate):
        return super().is_free(j, candidate)

    def is_up_to_date(self, candidate, j):
        return super().is_up_to_date(candidate, j)

    def lead(self, i):
        super().lead(i)

    def write(self, i):
        super().write(i)

    def need_room(self, i):
        super().need_room(i)

    def replicate(self, i, j, k):
        super().replicate(i, j, k)

    def heartbeat(self, i, j):
        super().heartbeat(i, j)

    def matches_before(self, i, j, k):
        return super().matches_before(i, j, k)

    def conflicts(self, i, j, k):
        return super().conflicts(i, j, k)

    def commit(self, i):
        super().commit(i)

    def may_commit(self, i, k):
        return super().may_commit(i, k)

    def followers_with(self, i, k):
        return super().followers_with(i, k)

    def begins_as_committed(self, j):
        return super().begins_as_committed(j)

    def read(self, i):
        super().read(i)

    def may_answer(self, i):
        return super().may_answer(i)

    def has_committed(self, i):
        return super().has_committed(i)

    def hears_from(self, i, leader):
        return super().hears_from(i, leader)

    def follows(self, j, i):
        return super().follows(j, i)

    def enter(self, i, term):
        super().enter(i, term)

    def step_down(self, i):
        super().step_down(i)

    def forget(self, i):
        super().forget(i)

    def lacks(self, i):
        return super().lacks(i)

    def has_uncommitted(self):
        return super().has_uncommitted()

    def has_all_committed(self):
        return super().has_all_committed()

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def term_of(self, i):
        return super().term_of(i)



class MyRaftTimeouts(RaftTimeouts):
    def draw(self, i, ticks):
        super().draw(i, ticks)

    def stand(self, i):
        super().stand(i)

    def grant(self, i, candidate):
        super().grant(i, candidate)

    def grant_at_last(self, i, candidate):
        super().grant_at_last(i, candidate)

    def follow(self, i, candidate):
        super().follow(i, candidate)

    def split(self):
        super().split()

    def is_decided(self):
        return super().is_decided()



class MyRandomized(Randomized):
    def draw(self, i, number):
        super().draw(i, number)

    def tell(self, i, number):
        super().tell(i, number)

    def on_draw(self, i, sender, message):
        super().on_draw(i, sender, message)

    def is_undecided(self, i):
        return super().is_undecided(i)

    def count(self, i):
        super().count(i)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def hears(self, j, i, number):
        return super().hears(j, i, number)

    def is_ahead(self, i, j):
        return super().is_ahead(i, j)

    def will_hear(self, j, i, round, number):
        return super().will_hear(j, i, round, number)



class MyRedlock(Redlock):
    def lock(self, i, s):
        super().lock(i, s)

    def let_go(self, i):
        super().let_go(i)

    def jump(self, s):
        super().jump(s)

    def is_majority(self, count):
        return super().is_majority(count)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def announces(self):
        return super().announces()



class MyRing(Ring):
    def has_bound(self):
        return super().has_bound()

    def room(self):
        return super().room()

    def check_parameters(self):
        super().check_parameters()

    def notice(self, i):
        super().notice(i)

    def time_out(self, i):
        super().time_out(i)

    def on_message(self, i, sender, message):
        super().on_message(i, sender, message)

    def has_come_round(self, i, message):
        return super().has_come_round(i, message)

    def start(self, i):
        super().start(i)

    def join(self, i, message):
        super().join(i, message)

    def conclude(self, i, message):
        super().conclude(i, message)

    def highest(self, i, message):
        return super().highest(i, message)

    def follow(self, i, leader):
        super().follow(i, leader)

    def pass_on(self, i, message):
        return super().pass_on(i, message)

    def forget(self, i):
        super().forget(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def is_rightful(self, i):
        return super().is_rightful(i)

    def is_highest(self, i):
        return super().is_highest(i)

    def nodes_between(self, i, j):
        return super().nodes_between(i, j)



class MySentinel(Sentinel):
    def failure(self, k):
        super().failure(k)

    def nap(self, k):
        super().nap(k)

    def wake_up(self, k):
        super().wake_up(k)

    def answers(self, k):
        return super().answers(k)

    def see(self, i):
        super().see(i)

    def try_failover(self, i):
        super().try_failover(i)

    def rival(self, i):
        super().rival(i)

    def stand(self, i):
        super().stand(i)

    def begin_epoch(self, i):
        super().begin_epoch(i)

    def tell(self, i, j, kind, epoch, candidate):
        super().tell(i, j, kind, epoch, candidate)

    def ask_again(self, i, j):
        super().ask_again(i, j)

    def may_get_vote(self, i, j):
        return super().may_get_vote(i, j)

    def on_ask(self, i, sender, message):
        super().on_ask(i, sender, message)

    def on_vote(self, i, sender, message):
        super().on_vote(i, sender, message)

    def win(self, i):
        super().win(i)

    def is_elected(self, i):
        return super().is_elected(i)

    def give_up(self, i):
        super().give_up(i)

    def abort(self, i):
        super().abort(i)

    def manual_failover(self, i):
        super().manual_failover(i)

    def promote(self, i, k):
        super().promote(i, k)

    def find_no_replica(self, i):
        super().find_no_replica(i)

    def hello(self, i, j):
        super().hello(i, j)

    def follow(self, i, k):
        super().follow(i, k)

    def hear_epoch(self, i, j):
        super().hear_epoch(i, j)

    def demote(self, i, k):
        super().demote(i, k)

    def end(self, i):
        super().end(i)

    def talks(self, i, j):
        return super().talks(i, j)

    def forget(self, i):
        super().forget(i)

    def has_primary(self):
        return super().has_primary()

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def term_of(self, i):
        return super().term_of(i)

    def announces(self):
        return super().announces()

    def votes_of(self, i):
        return super().votes_of(i)

    def has_voted(self, i, epoch, candidate):
        return super().has_voted(i, epoch, candidate)



class MyZookeeper(Zookeeper):
    def first_state(self, i):
        return super().first_state(i)

    def check_parameters(self):
        super().check_parameters()

    def look(self, i):
        super().look(i)

    def ask_again(self, i):
        super().ask_again(i)

    def decide(self, i):
        super().decide(i)

    def reconsider(self, i):
        super().reconsider(i)

    def on_looking(self, i, sender, note):
        super().on_looking(i, sender, note)

    def on_answer(self, i, sender, note):
        super().on_answer(i, sender, note)

    def listens(self, i, note):
        return super().listens(i, note)

    def enter(self, i, later):
        super().enter(i, later)

    def count(self, i, voter, note):
        super().count(i, voter, note)

    def joins_this_round(self, i, note):
        return super().joins_this_round(i, note)

    def names(self, a, b):
        return super().names(a, b)

    def joins(self, i, heard, note):
        return super().joins(i, heard, note)

    def supporters(self, i, heard, note):
        return super().supporters(i, heard, note)

    def agrees(self, a, b):
        return super().agrees(a, b)

    def is_led(self, i, heard, note):
        return super().is_led(i, heard, note)

    def propose(self, i, vote):
        super().propose(i, vote)

    def settle(self, i):
        super().settle(i)

    def serve(self, i):
        super().serve(i)

    def is_synced(self, j, i):
        return super().is_synced(j, i)

    def has_lost(self, i):
        return super().has_lost(i)

    def has_majority(self, i):
        return super().has_majority(i)

    def is_behind(self, i):
        return super().is_behind(i)

    def follows(self, j, i):
        return super().follows(j, i)

    def is_quiet(self):
        return super().is_quiet()

    def is_calm(self):
        return super().is_calm()

    def is_majority(self, servers):
        return super().is_majority(servers)

    def own(self, i):
        return super().own(i)

    def voted(self, note):
        return super().voted(note)

    def beats(self, a, b):
        return super().beats(a, b)

    def is_newer(self, a, b):
        return super().is_newer(a, b)

    def broadcast(self, i):
        super().broadcast(i)

    def note(self, i):
        return super().note(i)

    def noted(self, state, vote, round, epoch):
        return super().noted(state, vote, round, epoch)

    def tell(self, i, j):
        super().tell(i, j)

    def tell_amid_changes(self, i, j, state, old):
        super().tell_amid_changes(i, j, state, old)

    def send(self, i, j, note):
        super().send(i, j, note)

    def forget(self, i):
        super().forget(i)

    def forget_others(self, i):
        super().forget_others(i)

    def forget_votes(self, i):
        super().forget_votes(i)

    def wake(self, i):
        super().wake(i)

    def is_leader(self, i):
        return super().is_leader(i)

    def leader_of(self, i):
        return super().leader_of(i)

    def term_of(self, i):
        return super().term_of(i)

    def can_elect(self):
        return super().can_elect()
