package io.reactivelock.fencing.internal;

import reactor.core.publisher.Mono;

/**
 * The statements with which one connection asks the server about another one of the same user.
 *
 * <p>A pooler greets its clients with ids of its own, which the asking connection notices. The answer then covers all
 * sessions of the user: if none of them has been working since before the first question, the suspect's statement is
 * not running either.
 */
public interface Lookout {

    /**
     * Asks what the suspect's session is doing.
     *
     * @param silentSeconds the time for which the suspect has waited, which its session must be older than
     * @param askedSeconds the time since the first answer about this wait
     */
    Mono<Sight> look(Probe other, Line suspect, long silentSeconds, long askedSeconds);

    /** Ends the session of a connection that its client has given up, if the server can tell it from all others. */
    Mono<Void> end(Probe other, Line dead, long silentSeconds);
}
