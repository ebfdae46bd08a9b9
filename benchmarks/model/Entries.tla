-------------------------------- MODULE Entries --------------------------------
(***************************************************************************)
(* The fence on an application's own transactions. They lock no fence row: *)
(* they enter the resource, and an advance waits for them or ends their    *)
(* sessions. README.md is the guide to this file. E1, E13, ... are the     *)
(* rules of docs/spec.md.                                                  *)
(*                                                                         *)
(* Each token has one holder; FencedLock.tla shows that. A session runs    *)
(* one transaction, or one procedure that commits. Sessions with the same  *)
(* token are siblings. Nothing forces a session to take a step, so it can  *)
(* pause for ever. Writes count only at their commit, so a late entry is   *)
(* an entry that the commit follows at once.                               *)
(***************************************************************************)
EXTENDS Naturals

CONSTANTS
  Sessions,
  MaxToken,
  Database,  \* "postgresql" or "mysql"
  Admin,     \* what the administrator does: "nothing", "forbidsEnding" or, on PostgreSQL, "disablesTriggers"
  Variant    \* "asBuilt", or the mistake that is made

VARIABLES
  fence,    \* the committed token, and whether its triggers run
  advance,  \* the advance that has locked the fence's row. Its steps: none, locked, looked, changed, lookedAgain
  session,  \* of each session. Its steps: idle, open, entered, checked, committed (only a procedure), over
  reader,   \* the highest token whose holder has read the data
  faults    \* the history that the rules judge

vars == <<fence, advance, session, reader, faults>>

Is(variant) == Variant = variant
OnPostgres == Database = "postgresql"
HasSwitch == Admin = "forbidsEnding"

\* A snapshot is a transaction above READ COMMITTED. MySQL's check is a locking read, which ignores the snapshot.
Kinds == IF OnPostgres THEN {"transaction", "snapshot", "procedure"} ELSE {"transaction", "procedure"}

NoAdvance == [step |-> "none", token |-> 0]
Session(step, kind, token, first) ==
  [step |-> step, kind |-> kind, token |-> token, first |-> first, hasEntry |-> FALSE, isSignalled |-> FALSE,
   seesNewTriggers |-> FALSE]
Over == Session("over", "none", 0, 0)

Init ==
  /\ fence = [token |-> 1, hasTriggers |-> TRUE]
  /\ advance = NoAdvance
  /\ session = [s \in Sessions |-> Session("idle", "none", 0, 0)]
  /\ reader = 0
  /\ faults = {}

\* The owners of the entry's lock: a shared advisory lock on PostgreSQL, and a user-level lock on MySQL.
Entered == {s \in Sessions : session[s].hasEntry}
Procedures == {s \in Entered : session[s].kind = "procedure"}
Signalled == {s \in Sessions : session[s].isSignalled}

\* The shared owners of the lock that each change of the token needs exclusively. On MySQL it is the lock of an index
\* entry, which a commit releases.
Sharers ==
  IF OnPostgres THEN Entered
  ELSE {s \in Entered : session[s].step = "checked" /\ ~Is("checkWithoutLock")}
Excludes == fence.hasTriggers /\ ~Is("triggerDoesNotExclude")
IsExcluding == advance.step \in {"changed", "lookedAgain"} /\ Excludes

-------------------------------------------------------------------------------
Become(s, next) == session' = [session EXCEPT ![s] = next]

\* A holder begins only after its advance has committed, and may be stale by then. A snapshot keeps the first token.
Begin(s) ==
  /\ session[s].step = "idle"
  /\ \E kind \in Kinds, token \in 1..fence.token :
       Become(s, Session("open", kind, token, IF kind = "snapshot" \/ Is("tokenBeforeLock") THEN fence.token ELSE 0))
  /\ UNCHANGED <<fence, advance, reader, faults>>

\* MySQL's entry waits for nothing.
Enter(s) ==
  /\ session[s].step = "open"
  /\ OnPostgres => ~IsExcluding
  /\ Become(s, [session[s] EXCEPT !.step = "entered", !.hasEntry = TRUE])
  /\ UNCHANGED <<fence, advance, reader, faults>>

\* Demands the exact token. A snapshot shows an old one, so its probe fails if the fence has changed since.
Check(s) ==
  /\ session[s].step = "entered"
  /\ OnPostgres \/ ~IsExcluding
  /\ LET me == session[s]
         seen == IF me.first > 0 THEN me.first ELSE fence.token
         probeFails == me.kind = "snapshot" /\ me.first # fence.token /\ ~Is("noProbe")
     IN Become(s, IF seen = me.token /\ ~probeFails /\ (fence.hasTriggers \/ Is("triggersUnverified"))
                  THEN [me EXCEPT !.step = "checked", !.seesNewTriggers = FALSE]
                  ELSE Over)
  /\ UNCHANGED <<fence, advance, reader, faults>>

HasCheckedSibling(s) ==
  \E other \in Entered : session[other].token = session[s].token /\ session[other].step = "checked"

SkipEntry(s) ==
  /\ session[s].step = "open"
  /\ Is("noEntry") \/ (Is("siblingsLock") /\ HasCheckedSibling(s))
  /\ Become(s, [session[s] EXCEPT !.step = "checked"])
  /\ UNCHANGED <<fence, advance, reader, faults>>

\* The call before a commit demands the triggers, and checks the token again if they have changed since the entry.
PassesLastCall(s) ==
  \/ ~session[s].seesNewTriggers \/ Is("triggersUnverified")
  \/ fence.hasTriggers /\ (session[s].token = fence.token \/ Is("noCheckAfterNewTriggers"))

FaultsOfCommit(s) ==
  IF session[s].token >= fence.token THEN {}
  ELSE IF session[s].token < reader THEN {"stale", "missed"}
  ELSE {"stale"}

\* A procedure goes on after its commit, with no further check. Its entry belongs to the session.
Commit(s) ==
  /\ session[s].step \in {"checked", "committed"} /\ PassesLastCall(s)
  /\ faults' = faults \union FaultsOfCommit(s)
  /\ Become(s, IF session[s].kind = "procedure"
               THEN [session[s] EXCEPT !.step = "committed", !.hasEntry = @ /\ ~Is("noSessionEntry")]
               ELSE Over)
  /\ UNCHANGED <<fence, advance, reader>>

\* A rollback, the return of a procedure, or the effect of a signal. Until then, a signalled session can still commit.
Leave(s) ==
  /\ session[s].step \notin {"idle", "over"}
  /\ Become(s, Over)
  /\ UNCHANGED <<fence, advance, reader, faults>>

\* ALTER TABLE waits for a running advance. Nothing checks a running procedure, so that case is not in the model.
SwitchTriggers ==
  /\ Admin = "disablesTriggers" /\ advance = NoAdvance /\ Procedures = {}
  /\ fence' = [fence EXCEPT !.hasTriggers = ~@]
  /\ session' = [s \in Sessions |-> [session[s] EXCEPT !.seesNewTriggers = session[s].step = "checked"]]
  /\ UNCHANGED <<advance, reader, faults>>

Read == reader' = fence.token /\ UNCHANGED <<fence, advance, session, faults>>

-------------------------------------------------------------------------------
Rises == advance.token > fence.token
Reach(step) == advance' = [advance EXCEPT !.step = step]

\* The sessions are ended by the fence's trigger on PostgreSQL, and by the advance itself on MySQL.
EndsSessions == fence.hasTriggers /\ ~Is("raiseDoesNotExclude") /\ (Rises \/ Is("anyAdvanceEnds"))

\* An advance can be late or repeated, so it has any token.
LockRow ==
  /\ advance = NoAdvance
  /\ \E token \in 1..MaxToken : advance' = [step |-> "locked", token |-> token]
  /\ UNCHANGED <<fence, session, reader, faults>>

\* Signals sessions to end. The wait for them is the time before this step.
Signal(sessions) ==
  LET ended == IF Is("nobodyIsEnded") \/ (HasSwitch /\ ~Is("switchIgnored")) THEN {} ELSE sessions
      isJust == \A s \in ended : Rises /\ session[s].token < advance.token
  IN /\ session' = [s \in Sessions |-> [session[s] EXCEPT !.isSignalled = @ \/ s \in ended]]
     /\ faults' = IF isJust THEN faults ELSE faults \union {"innocent"}

Look ==
  /\ advance.step = "locked" /\ EndsSessions
  /\ Signal(Entered) /\ Reach("looked")
  /\ UNCHANGED <<fence, reader>>

\* A session can enter and pass its check after the look. The change then times out, and the advance looks once more.
LookWhileBlocked ==
  /\ advance.step = "looked" /\ Sharers # {} /\ ~Is("noLookWhileBlocked")
  /\ Signal(Entered)
  /\ UNCHANGED <<fence, advance, reader>>

Change ==
  /\ Rises /\ advance.step = IF EndsSessions THEN "looked" ELSE "locked"
  /\ Sharers = {} \/ ~Excludes
  /\ Reach("changed")
  /\ UNCHANGED <<fence, session, reader, faults>>

\* On MySQL, a procedure can pass its check and commit once between the look and the change. It then shares no lock.
LooksAgain == ~OnPostgres /\ EndsSessions /\ ~Is("noSecondLook")

LookAgain ==
  /\ advance.step = "changed" /\ LooksAgain
  /\ Signal(Procedures) /\ Reach("lookedAgain")
  /\ UNCHANGED <<fence, reader>>

\* Under the switch, the advance signals no procedure, and must wait for all of them.
Awaited == IF HasSwitch /\ ~Is("switchSkipsTheWait") THEN Procedures ELSE Signalled \intersect Procedures

CommitAdvance ==
  /\ advance.step = IF LooksAgain THEN "lookedAgain" ELSE "changed"
  /\ LooksAgain /\ ~Is("noWaitForTheEnd") => Awaited = {}
  /\ fence' = [fence EXCEPT !.token = advance.token]
  /\ advance' = NoAdvance
  /\ UNCHANGED <<session, reader, faults>>

\* The end of an advance that does not rise, that times out, or whose client dies.
RollBackAdvance == advance # NoAdvance /\ advance' = NoAdvance /\ UNCHANGED <<fence, session, reader, faults>>

Next ==
  \/ \E s \in Sessions : Begin(s) \/ Enter(s) \/ Check(s) \/ SkipEntry(s) \/ Commit(s) \/ Leave(s)
  \/ SwitchTriggers
  \/ Read \/ LockRow \/ Look \/ LookWhileBlocked \/ Change \/ LookAgain \/ CommitAdvance \/ RollBackAdvance

\* Only the server must go on: with an advance, and with the end of a signalled session. A timeout is no progress.
ServerStep ==
  \/ Look \/ LookWhileBlocked \/ Change \/ LookAgain \/ CommitAdvance
  \/ \E s \in Signalled : Leave(s)

Spec == Init /\ [][Next]_vars /\ WF_vars(ServerStep)

-------------------------------------------------------------------------------
\* No commit has a token below the fence (E1).
NoStaleCommit == "stale" \notin faults

\* No earlier holder commits after the next holder's read (E2).
ReadsMissNoCommit == "missed" \notin faults

\* Only a rising advance ends a session, and only one that has entered with a lower token (E13).
OnlyStaleSessionsEnd == "innocent" \notin faults

\* The administrator's switch lets no advance end a session (E13).
SwitchIsObeyed == HasSwitch => Signalled = {}

\* Without the switch, a paused holder does not block the next holder's advance (E13).
AdvanceEnds == (Rises /\ EndsSessions) ~> (advance = NoAdvance)

===============================================================================
