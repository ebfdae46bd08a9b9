------------------------------- MODULE OneCommit -------------------------------
(***************************************************************************)
(* Why an advance has a durable commit of its own. Each design but         *)
(* "asBuilt" saves that commit, and none of them is in the product.        *)
(* README.md is the guide to this file. E1, E2, ... are the rules of       *)
(* docs/spec.md.                                                           *)
(*                                                                         *)
(* A holder is named by its token. It can pause for ever, and believes in  *)
(* its lease for any time. It runs any number of transactions, and can     *)
(* open an inner one on a second connection. It reads once, and computes   *)
(* all its writes from that value, whatever becomes of the transaction.    *)
(* Entries.tla shows how a change of the fence excludes the entries.       *)
(***************************************************************************)
EXTENDS Naturals

CONSTANTS
  MaxToken,
  Design,   \* "asBuilt", or the way in which a commit is saved
  Absent    \* what never happens in this run: "crash", "pooler", "lostGrant" or "workAfterSeal"

VARIABLES
  granted,      \* the newest holder
  predecessor,  \* of each holder, as the lock store names it
  fence,        \* the committed fence. A sealed one rejects its own token too
  disk,         \* the fence that survives a crash
  sessionLock,  \* the holder whose session keeps the others out, or 0
  queued,       \* the holders whose first advance waits in a pooler
  advance,      \* what each holder knows of its advance: due, repeated, inside, undone, inherited, done
  tx,           \* the steps of a transaction: none, entered, advancing, unchecked, lost (its client has not noticed)
  value         \* what each holder has read: none, fresh, outdated

store == <<granted, predecessor>>
server == <<fence, disk, sessionLock>>
vars == <<store, server, queued, advance, tx, value>>

Is(designs) == Design \in designs
Has(event) == event \notin Absent

IsInside == Is({"inside", "repaired", "sessionLock", "insideOnce", "innerUnchecked"})
IsUnflushed == Is({"unflushed"})

Holders == 1..MaxToken
Outer(h) == [holder |-> h, isOuter |-> TRUE]
Inner(h) == [holder |-> h, isOuter |-> FALSE]
Transactions == [holder : Holders, isOuter : BOOLEAN]

Own(h) == [token |-> h, isSealed |-> FALSE]
Sealed(h) == [token |-> h, isSealed |-> TRUE]
At(step) == [step |-> step, hasWritten |-> FALSE]

Init ==
  /\ granted = 0 /\ predecessor = [h \in Holders |-> h - 1]
  /\ fence = Sealed(0) /\ disk = fence /\ sessionLock = 0 /\ queued = {}
  /\ advance = [h \in Holders |-> "due"]
  /\ tx = [t \in Transactions |-> At("none")]
  /\ value = [h \in Holders |-> "none"]

IsOpen(t) == tx[t].step \in {"entered", "advancing", "unchecked"}
Entered == {t \in Transactions : tx[t].step = "entered"}

\* An uncommitted advance keeps everybody out. A pooler can lend the session that owns a lock to any other client.
IsKeptOut(h) ==
  \/ \E t \in Transactions : tx[t].step = "advancing"
  \/ sessionLock \notin {0, h} /\ ~Has("pooler")

\* An advance waits for the entered transactions. Abort stands for the end of their sessions.
MayChange(h) == h <= granted /\ Entered = {} /\ ~IsKeptOut(h)

\* An entry demands the exact token, so the server itself refuses a holder whose advance is gone.
Passes(h) == fence = Own(h) \/ (advance[h] = "inherited" /\ fence = Sealed(predecessor[h]))

Become(t, step) == tx' = [tx EXCEPT ![t] = At(step)]
Learn(h, fact) == advance' = [advance EXCEPT ![h] = fact]
Unlock(h) == sessionLock' = IF sessionLock = h THEN 0 ELSE sessionLock

-------------------------------------------------------------------------------
(* The lock store, and the ways in which a token reaches the fence.         *)

\* A failover of the lock store can lose the latest grants. Only the design "sealed" asks for the predecessor.
Grant ==
  /\ granted < MaxToken /\ granted' = granted + 1
  /\ \E named \in IF Is({"sealed"}) /\ Has("lostGrant") THEN 0..granted ELSE {granted} :
       predecessor' = [predecessor EXCEPT ![granted'] = named]
  /\ UNCHANGED <<server, queued, advance, tx, value>>

\* A repair under a session's lock first asks whether the session still has that lock.
NeedsOwnAdvance(h) ==
  IF IsInside THEN advance[h] = "undone" /\ (Is({"sessionLock"}) => sessionLock = h)
  ELSE advance[h] \in {"due", "repeated"}

\* The advance in a transaction of its own. A repeat waits for the disk, because the first request can still arrive.
Advance(h) ==
  /\ NeedsOwnAdvance(h) /\ MayChange(h) /\ (fence.token < h \/ fence = Own(h))
  /\ fence' = Own(h) /\ Unlock(h) /\ Learn(h, "done")
  /\ disk' = IF IsUnflushed /\ advance[h] # "repeated" THEN disk ELSE fence'
  /\ UNCHANGED <<store, queued, tx, value>>

\* The client gives up a request that waits in a pooler. That request outlives even a crash of the server.
GiveUp(h) ==
  /\ Has("pooler") /\ ~IsInside /\ h <= granted /\ advance[h] = "due"
  /\ queued' = queued \union {h} /\ Learn(h, "repeated")
  /\ UNCHANGED <<store, server, tx, value>>

ArriveLate(h) ==
  /\ h \in queued /\ MayChange(h) /\ fence.token < h
  /\ queued' = queued \ {h}
  /\ fence' = Own(h) /\ disk' = IF IsUnflushed THEN disk ELSE fence'
  /\ UNCHANGED <<store, sessionLock, advance, tx, value>>

AdvancesAgain(h) == Is({"inside"}) /\ advance[h] = "done" /\ fence.token < h

\* The advance as the first statement of the application's transaction, ahead of its savepoints.
AdvanceInside(h) ==
  /\ IsInside /\ (advance[h] = "due" \/ AdvancesAgain(h))
  /\ tx[Outer(h)].step = "none" /\ MayChange(h) /\ fence.token < h
  /\ Become(Outer(h), "advancing") /\ Learn(h, "inside")
  /\ sessionLock' = IF Is({"sessionLock"}) THEN h ELSE 0
  /\ UNCHANGED <<store, fence, disk, queued, value>>

\* The predecessor's last commit has rejected all earlier tokens for good, so this holder needs no advance to read.
Inherit(h) ==
  /\ Is({"sealed"}) /\ h <= granted /\ advance[h] = "due" /\ fence = Sealed(predecessor[h])
  /\ Learn(h, "inherited")
  /\ UNCHANGED <<store, server, queued, tx, value>>

-------------------------------------------------------------------------------
(* The holder's code.                                                       *)

Begins(t) == tx[t].step = "none" /\ (t.isOuter \/ tx[Outer(t.holder)].step # "none")

Enter(t) ==
  /\ Begins(t) /\ advance[t.holder] \in {"inherited", "done"} /\ ~IsKeptOut(t.holder) /\ Passes(t.holder)
  /\ Become(t, "entered")
  /\ UNCHANGED <<store, server, queued, advance, value>>

\* An inner transaction cannot enter beside the outer one's advance. Only the design "innerUnchecked" runs it anyway.
SkipEntry(h) ==
  /\ Is({"innerUnchecked"}) /\ Begins(Inner(h)) /\ tx[Outer(h)].step = "advancing"
  /\ Become(Inner(h), "unchecked")
  /\ UNCHANGED <<store, server, queued, advance, value>>

Read(t) ==
  /\ IsOpen(t) /\ value[t.holder] = "none"
  /\ value' = [value EXCEPT ![t.holder] = "fresh"]
  /\ UNCHANGED <<store, server, queued, advance, tx>>

Write(t) ==
  /\ IsOpen(t) /\ value[t.holder] # "none"
  /\ tx' = [tx EXCEPT ![t].hasWritten = TRUE]
  /\ UNCHANGED <<store, server, queued, advance, value>>

RollBackToSavepoint(t) ==
  /\ tx[t].hasWritten /\ Become(t, tx[t].step)
  /\ UNCHANGED <<store, server, queued, advance, value>>

\* An unchecked transaction asks whether the outer one is alive, in the very step of its commit.
MayCommit(t) ==
  /\ IsOpen(t)
  /\ tx[t].step = "unchecked" => tx[Outer(t.holder)].step = "advancing"
  /\ advance[t.holder] = "inherited" => Passes(t.holder)

\* A write claims an inherited fence. It can also seal the fence, if no other transaction has entered.
FencesAfter(t) ==
  IF tx[t].step = "advancing" THEN {Own(t.holder)}
  ELSE IF ~Is({"sealed"}) \/ ~tx[t].hasWritten THEN {fence}
  ELSE {IF fence.isSealed THEN Own(t.holder) ELSE fence} \union IF Entered = {t} THEN {Sealed(t.holder)} ELSE {}

\* A client that gets no reply can still believe in its transaction. That matters only if the advance was in it.
Lost(t) == At(IF tx[t].step = "advancing" THEN "lost" ELSE "none")

\* The log is sequential, so a commit that has written also flushes each earlier one. The reply can be lost.
Commit(t) ==
  /\ MayCommit(t)
  /\ fence' \in FencesAfter(t) /\ Unlock(t.holder)
  /\ disk' = IF tx[t].hasWritten \/ tx[t].step = "advancing" THEN fence' ELSE disk
  /\ \E end \in {At("none"), Lost(t)} :
       /\ tx' = [tx EXCEPT ![t] = end]
       /\ Learn(t.holder, IF tx[t].step = "advancing" /\ end.step = "none" THEN "done" ELSE advance[t.holder])
  /\ value' = [h \in Holders |->
                 IF tx[t].hasWritten /\ h # t.holder /\ value[h] = "fresh" THEN "outdated" ELSE value[h]]
  /\ UNCHANGED <<store, queued>>

\* The holder's code goes on only after the repair, if the design has one.
EndWithoutCommit(t) ==
  /\ Become(t, "none")
  /\ IF t.isOuter /\ advance[t.holder] = "inside"
     THEN Learn(t.holder, IF Is({"repaired", "sessionLock"}) THEN "undone" ELSE "done")
     ELSE UNCHANGED advance

\* The design "insideOnce" keeps its advance: it returns to a savepoint of its own, and commits.
RollBack(t) ==
  /\ IsOpen(t) /\ EndWithoutCommit(t)
  /\ IF tx[t].step = "advancing" /\ Is({"insideOnce", "innerUnchecked"})
     THEN fence' = Own(t.holder) /\ disk' = fence'
     ELSE UNCHANGED <<fence, disk>>
  /\ UNCHANGED <<store, sessionLock, queued, value>>

NoticeLoss(t) == tx[t].step = "lost" /\ EndWithoutCommit(t) /\ UNCHANGED <<store, server, queued, value>>

-------------------------------------------------------------------------------
(* The server.                                                              *)

\* A rollback that the server makes: for a deadlock, a failed commit, an ended session or a lost connection.
Abort(t) == IsOpen(t) /\ tx' = [tx EXCEPT ![t] = Lost(t)] /\ UNCHANGED <<store, server, queued, advance, value>>

LoseSessionLock ==
  /\ sessionLock > 0 /\ ~IsOpen(Outer(sessionLock)) /\ sessionLock' = 0
  /\ UNCHANGED <<store, fence, disk, queued, advance, tx, value>>

Flush == disk # fence /\ disk' = fence /\ UNCHANGED <<store, fence, sessionLock, queued, advance, tx, value>>

\* A failover to a synchronous standby has the same effect, if "disk" stands for that standby.
Crash ==
  /\ Has("crash")
  /\ fence' = disk /\ sessionLock' = 0
  /\ tx' = [t \in Transactions |-> IF IsOpen(t) THEN Lost(t) ELSE tx[t]]
  /\ UNCHANGED <<store, disk, queued, advance, value>>

Next ==
  \/ Grant \/ LoseSessionLock \/ Flush \/ Crash
  \/ \E h \in Holders : Advance(h) \/ GiveUp(h) \/ ArriveLate(h) \/ AdvanceInside(h) \/ Inherit(h) \/ SkipEntry(h)
  \/ \E t \in Transactions :
       \/ Enter(t) \/ Read(t) \/ Write(t) \/ RollBackToSavepoint(t)
       \/ Commit(t) \/ RollBack(t) \/ NoticeLoss(t) \/ Abort(t)

Spec == Init /\ [][Next]_vars

-------------------------------------------------------------------------------
\* The holders that could commit a write in the next step.
Writers == {t.holder : t \in {t \in Transactions : tx[t].hasWritten /\ MayCommit(t)}}

\* No write rests on a value that another holder has changed since.
NoLostUpdate == \A h \in Writers : value[h] # "outdated"

\* No write commits with a token that the fence rejects (E1).
NoStaleCommit == \A h \in Writers : h > fence.token \/ fence = Own(h)

\* No earlier holder commits a write after the next holder's read (E2).
ReadsMissNoCommit == \A h \in Writers : \A later \in h + 1..MaxToken : value[later] = "none"

\* The committed fence never falls (E11, E19).
FenceRises == [][fence'.token >= fence.token]_vars

\* The fence does not refuse the newest holder (E23).
ValidLeasePasses ==
  granted > 0 /\ advance[granted] \in {"inherited", "done"} =>
    Passes(granted) \/ AdvancesAgain(granted) \/ (fence = Sealed(granted) /\ ~Has("workAfterSeal"))

\* An inner transaction does not wait for the outer one, which would wait for it in turn (E23).
NoWaitForItself == \A h \in Holders : Begins(Inner(h)) /\ tx[Outer(h)].step = "advancing" => ENABLED SkipEntry(h)
===============================================================================
