package io.reactivelock.generated.connections;

import java.util.EnumSet;
import java.util.Set;

/**
 * One word of a vocabulary.
 *
 * @param accepted the difference that this call may meet, or null
 * @param <S> the vocabulary's kind of connection
 */
record Call<S>(Topic topic, String name, Set<Trait> traits, Accepted accepted, Action<S> action) {
    /** The calls of the driver. Each value that the program sees goes to {@link Side#see}. */
    interface Action<S> {
        void run(S side) throws Exception;
    }

    enum Trait {
        /** The call can make the other connection wait, so it needs a sequence without one. */
        ALONE,
        /** The call turns auto-commit off. */
        MANUAL,
        /** The call turns auto-commit on. */
        AUTOMATIC,
        /** The call is the usual start of a transaction. */
        BEGINS,
        /** The call can begin a transaction, a savepoint or a stream, and keeps the session's mode of auto-commit. */
        OPENS,
        /** The call sets the access mode or the isolation level of the session. */
        SESSION_MODE,
        /** The call sends several statements, of which a later one depends on the mode that the first has met. */
        SEVERAL,
        /** The call is a procedure or script that behaves differently inside a transaction of the guard. */
        NEEDS_AUTO_COMMIT,
        /** The call begins and ends a transaction, and then sends a further statement. */
        GOES_ON,
        /** The call waits at the gate of the {@link Rival}. */
        PAUSES,
        /** The call is the usual end of a transaction. */
        COMMITS
    }

    static <S> Call<S> of(Topic topic, String name, Action<S> action, Trait... traits) {
        return new Call<>(topic, name, Set.of(traits), null, action);
    }

    Call<S> meeting(Accepted difference) {
        return new Call<>(topic, name, traits, difference, action);
    }

    /** Returns this call with a move of the rival. It locks a row that both connections share. */
    Call<S> atGate(Topic other, String move, Action<S> withMove) {
        return new Call<>(other, move + " " + name, traits, accepted, withMove)
                .with(Trait.ALONE)
                .with(Trait.PAUSES);
    }

    Call<S> with(Trait trait) {
        Set<Trait> more = EnumSet.of(trait);
        more.addAll(traits);
        return new Call<>(topic, name, more, accepted, action);
    }

    boolean has(Trait trait) {
        return traits.contains(trait);
    }

    boolean mayBe(Accepted.Effect effect) {
        return accepted != null && accepted.effect == effect;
    }
}
