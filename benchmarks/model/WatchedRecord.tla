----------------------------- MODULE WatchedRecord -----------------------------
(***************************************************************************)
(* A lock in a store that can compare and set a record, and has no clock:  *)
(* a waiter takes the lock from its holder after it has seen the same      *)
(* record for a whole lease time. README.md is the guide to this file,     *)
(* RecordLockBackend the code. A1, B1, ... are the rules of docs/spec.md.  *)
(*                                                                         *)
(* Time passes in steps, at the same rate for all clients; the margins in  *)
(* the code cover clock drift. A client that is paused takes no step while *)
(* time goes on. A client is one subscription of an acquire.               *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets, TLC

CONSTANTS
  Clients,
  None,
  Lease,       \* the lease time
  MaxTime,
  MaxVersion,  \* the store changes no record beyond it
  Variant      \* "asBuilt", or the mistake that is made

VARIABLES
  now,
  record,   \* [version, holder, token]
  net,      \* every message that was ever sent. Each is delivered at any time later, in any order, many times, or never
  phase,    \* of each client: asking, holding, ended, released
  until,    \* when its lease is over, as it believes
  watch     \* the newest record that it has seen, and since when

vars == <<now, record, net, phase, until, watch>>

Symmetry == Permutations(Clients)
Is(variant) == Variant = variant

\* One form for all messages: a requested change, a completed change, and a release.
Message(kind, c, r, at) == [kind |-> kind, client |-> c, record |-> r, at |-> at]
Of(kind, c) == {m \in net : m.kind = kind /\ m.client = c}
Send(m) == net' = net \union {m}

Record(v, h, t) == [version |-> v, holder |-> h, token |-> t]

Init ==
  /\ now = 0
  /\ record = Record(0, None, 0)
  /\ net = {}
  /\ phase = [c \in Clients |-> "asking"]
  /\ until = [c \in Clients |-> 0]
  /\ watch = [c \in Clients |-> [record |-> Record(0, None, 0), since |-> 0]]

Tick == now < MaxTime /\ now' = now + 1 /\ UNCHANGED <<record, net, phase, until, watch>>

\* A read returns any value that the record had since the request. A reply that is older than the watch changes nothing.
See(c) ==
  /\ phase[c] = "asking"
  /\ \E m \in net :
       /\ m.kind \in {"changed", "freed"} /\ m.record.version > watch[c].record.version
       /\ watch' = [watch EXCEPT ![c] =
            [record |-> m.record,
             since |-> IF Is("watchFromTheRequest") /\ now > 0 THEN now - 1
                       ELSE IF Is("watchOutlivesRenewal") /\ m.record.holder = watch[c].record.holder
                       THEN watch[c].since ELSE now]]
  /\ UNCHANGED <<now, record, net, phase, until>>

IsFree(w) == w.record.holder = None \/ now - w.since >= Lease

\* One request per seen record; the network repeats or delays it. A holder that finds its own record keeps its token
\* (A2).
Ask(c, token) ==
  /\ \A m \in net : ~(m.kind = "change" /\ m.client = c /\ m.record.version = watch[c].record.version)
  /\ Send(Message("change", c, Record(watch[c].record.version, c, token), now))
  /\ UNCHANGED <<now, record, phase, until, watch>>

Attempt(c) ==
  /\ phase[c] = "asking"
  /\ LET r == watch[c].record IN
     \/ r.holder = c /\ Ask(c, r.token)
     \/ r.holder # c /\ IsFree(watch[c]) /\ Ask(c, r.token + 1)

Renew(c) == phase[c] = "holding" /\ now < until[c] /\ Ask(c, watch[c].record.token)

Change ==
  \E m \in net :
    /\ m.kind = "change" /\ record.version < MaxVersion
    /\ m.record.version = record.version \/ Is("versionIgnored")
    /\ record' = [m.record EXCEPT !.version = record.version + 1]
    /\ Send(Message("changed", m.client, record', m.at))
    /\ UNCHANGED <<now, phase, until, watch>>

\* The lease counts from before the request was sent (A5, B1). An expired lease stays expired (B2).
TakeGrant(c) ==
  /\ phase[c] \in {"asking", "holding"}
  /\ \E m \in Of("changed", c) :
       /\ m.record.version > watch[c].record.version
       /\ LET end == (IF Is("leaseFromTheAnswer") THEN now ELSE m.at) + Lease IN
          /\ now < end
          /\ phase[c] = "holding" => now < until[c]
          /\ until' = [until EXCEPT ![c] = end]
       /\ watch' = [watch EXCEPT ![c] = [record |-> m.record, since |-> now]]
  /\ phase' = [phase EXCEPT ![c] = "holding"]
  /\ UNCHANGED <<now, record, net>>

End(c) ==
  /\ phase[c] \in {"asking", "holding"}
  /\ phase' = [phase EXCEPT ![c] = "ended"]
  /\ until' = [until EXCEPT ![c] = 0]
  /\ UNCHANGED <<now, record, net, watch>>

\* The release's last try, which sees the current record. It also changes the version that an attempt in flight expects
\* (A3).
Release(c) ==
  /\ phase[c] = "ended" /\ record.version < MaxVersion
  /\ LET known == IF record.version = watch[c].record.version THEN watch[c] ELSE [record |-> record, since |-> now] IN
     record' = IF record.holder = c \/ (IsFree(known) /\ ~Is("releaseLeavesOthers"))
               THEN Record(record.version + 1, None, record.token) ELSE record
  /\ Send(Message("freed", None, record', 0))
  /\ phase' = [phase EXCEPT ![c] = "released"]
  /\ UNCHANGED <<now, until, watch>>

Next ==
  \/ Tick \/ Change
  \/ \E c \in Clients : See(c) \/ Attempt(c) \/ Renew(c) \/ TakeGrant(c) \/ End(c) \/ Release(c)

Spec == Init /\ [][Next]_vars

-------------------------------------------------------------------------------
Believes(c) == phase[c] = "holding" /\ now < until[c]

\* At most one client believes that it holds the lock (B1).
OneHolder == \A a, b \in Clients : Believes(a) /\ Believes(b) => a = b

\* The record names the client that believes that it holds the lock (B1).
BelieverIsRecorded == \A c \in Clients : Believes(c) => record.holder = c

\* A late message never brings back a released lock (A3).
ReleasedStaysReleased == \A c \in Clients : phase[c] = "released" => record.holder # c

\* A token has one holder (D1, D3).
OneHolderOfToken ==
  \A a, b \in {m \in net : m.kind = "changed"} : a.record.token = b.record.token => a.client = b.client

\* The watch of a client that has released does not distinguish states.
View == <<now, record, net, phase, until, [c \in Clients |-> IF phase[c] = "released" THEN None ELSE watch[c]]>>
===============================================================================
