package io.reactivelock.testkit;

import static io.reactivelock.testkit.Replies.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spi.AttemptResult.Granted;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Additional contract tests for the {@link PermitLocks} of a backend, with several holders at a time. */
public interface PermitsContract extends WaitQueueContract {
    @Test
    @DisplayName(
            "I8: permits are granted up to the limit, with increasing tokens, and are freed by their holder's release")
    default void grantsUpToTheLimit() {
        Contender two = new Contender(this).asking(2, 8);
        List<Contender> holders = Stream.generate(two::rival).limit(4).toList();
        List<Long> tokens = holders.stream().map(Contender::take).toList();

        assertThat(tokens).isSorted().doesNotHaveDuplicates();
        assertThat(two.rival().asking(1, 8).attempt()).isNotInstanceOf(Granted.class);
        assertThat(holders.get(1).release()).isTrue();
        assertThat(holders.get(1).release()).isTrue();
        assertThat(two.rival().asking(3, 8).attempt()).isNotInstanceOf(Granted.class);
        assertThat(two.take()).isGreaterThan(tokens.get(3));
        assertThat(holders.get(2).take()).isEqualTo(tokens.get(2));
    }

    @Test
    @DisplayName("I8: an expired lease frees only its own permits")
    default void losesNothingWithADeadHolder() {
        Contender alive = new Contender(this).asking(2, 4);
        alive.rival().takeFor(leaseTime());
        alive.take();
        assertThat(alive.renew()).isTrue();

        alive.rival().takeWhenFree();

        assertThat(alive.rival().asking(1, 4).attempt()).isNotInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("I8: a waiter for many permits is not overtaken by requests for fewer")
    default void keepsTheOrder() {
        Contender one = new Contender(this).asking(1, 3);
        Contender other = one.rival();
        one.take();
        other.take();
        Contender all = one.rival().asking(3, 3).lineUp();
        Contender few = one.rival().lineUp();
        assertThat(one.rival().attempt()).isNotInstanceOf(Granted.class);

        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            assertThat(one.release()).isTrue();
            few.lineUp();
            assertThat(other.release()).isTrue();
            turns.await(all.holder());
            long token = all.take();
            assertThat(all.release()).isTrue();
            turns.await(few.holder());
            assertThat(few.take()).isGreaterThan(token);
            assertThat(turns.seenOf(all.holder(), few.holder())).containsExactly(all.holder(), few.holder());
        }
    }

    @Test
    @DisplayName("I8: one release serves all waiters that fit within the limit")
    default void servesManyAtOnce() {
        Contender writer = new Contender(this).asking(3, 3);
        writer.take();
        List<Contender> readers =
                Stream.generate(writer.asking(1, 3)::rival).limit(4).toList();
        readers.forEach(Contender::lineUp);

        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            assertThat(writer.release()).isTrue();
            readers.subList(0, 3).forEach(reader -> turns.await(reader.holder()));
            readers.subList(0, 3).forEach(Contender::take);
            readers.get(1).leave();
            turns.await(readers.get(3).holder());
        }
    }

    @Test
    @DisplayName("I8: when a waiter for many permits leaves, the waiters behind it are served")
    default void passesOverWhoLeft() {
        Contender holder = new Contender(this).asking(2, 3);
        holder.take();
        Contender many = holder.rival().lineUp();
        Contender few = holder.rival().asking(1, 3).lineUp();

        try (TurnRecorder turns = new TurnRecorder(queue(), time())) {
            many.leave();
            turns.await(few.holder());
        }
    }

    @Test
    @DisplayName("I9: a different limit fails, naming both limits, until no holder or waiter is left")
    default void hasOneLimit() {
        Contender holder = new Contender(this).asking(1, 8);
        holder.take();

        assertRefused(holder.rival().asking(1, 5)::attempt).hasMessageContainingAll("8", "5");

        assertThat(holder.release()).isTrue();
        holder.rival().asking(5, 5).take();
    }
}
