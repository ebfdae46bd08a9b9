package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import java.time.Duration;
import java.util.function.Function;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/**
 * Additional {@link LockBackendContract} tests for backends with a {@link LockDirectory}. The operator always uses
 * {@link #another()} backend, as another process would. Also implement {@link LockListingContract} if the directory can
 * list, and {@link DirectoryQueueContract} if the backend has a wait queue.
 */
public interface LockDirectoryContract extends LockBackendContract {
    /**
     * Runs one call of an operator on a backend of its own, which is closed afterwards.
     *
     * @param call the operator's call
     * @param <T> type of its value
     * @return its value
     */
    default <T> T operate(Function<LockDirectory, Mono<T>> call) {
        return time().await(Mono.usingWhen(
                Mono.fromSupplier(this::another),
                operator -> call.apply(operator.directory().orElseThrow()),
                LockBackend::close));
    }

    @Test
    @DisplayName("O1: a held lock shows its holder, its highest token and its remaining time; a free lock is empty")
    default void inspectsALock() {
        Contender holder = new Contender(this);
        String name = holder.name();
        assertThat(isListed(name)).isFalse();
        Granted grant = Replies.grant(holder.attempt(holder.command(0, 5)));

        ListedLock lock = operate(directory -> directory.inspect(name));

        assertThat(lock.name()).isEqualTo(name);
        assertThat(lock.limit()).isOne();
        assertThat(lock.waiting()).isZero();
        assertThat(lock.holds()).singleElement().satisfies(hold -> {
            assertThat(hold.holder()).isEqualTo(holder.holder());
            assertThat(hold.isRevoked()).isFalse();
            assertThat(hold.permits()).isOne();
            assertThat(hold.token()).isEqualTo(grant.token() + grant.tokens() - 1);
            assertThat(hold.remaining()).isPositive();
        });
        assertThat(isListed(name + "x")).isFalse();
        assertThat(holder.release()).isTrue();
        assertThat(isListed(name)).isFalse();
    }

    @Test
    @DisplayName("O3: a revoked holder can neither renew, release nor take its grant again, and the lock stays taken")
    default void revokesWithoutFreeing() {
        Contender holder = new Contender(this);
        String name = holder.name();
        holder.take();
        ListedHold hold = hold(name);

        ListedHold revoked = operate(directory -> directory
                .revoke(name, hold)
                .filter(Boolean::booleanValue)
                .flatMap(taken -> directory.revoke(name, hold)) // as after a lost reply
                .filter(Boolean::booleanValue)
                .flatMap(taken -> directory.inspect(name))
                .map(lock -> lock.holds().get(0)));
        assertThat(revoked.isRevoked()).isTrue();
        assertThat(revoked.holder()).isEqualTo(hold.standIn());
        assertThat(revoked.token()).isEqualTo(hold.token());

        assertThat(holder.renew()).isFalse();
        assertThat(holder.release()).isFalse();
        assertThat(holder.attempt()).isNotInstanceOf(Granted.class);
        assertThat(holder.rival().attempt()).isNotInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("O3: a second operator can free a revoked lock, and the successor's token is higher")
    default void releasesARevokedLock() {
        Contender holder = new Contender(this);
        String name = holder.name();
        Replies.grant(holder.attempt(holder.command(0, 5)));
        ListedHold hold = hold(name);
        assertThat(revoke(name, hold)).isTrue();

        ListedHold standIn = hold(name);
        assertThat(revoke(name, standIn)).isTrue();
        release(name, standIn);
        assertThat(isListed(name)).isFalse();
        assertThat(holder.release()).isFalse();

        Contender successor = holder.rival();
        assertThat(successor.take()).isGreaterThan(hold.token());
        release(name, hold); // a late duplicate
        assertThat(revoke(name, hold)).isFalse();
        assertThat(successor.renew()).isTrue();
    }

    @Test
    @DisplayName("O3: a revocation ends only the grant that the operator saw")
    default void leavesOtherGrantsAlone() {
        Contender holder = new Contender(this);
        String name = holder.name();
        holder.take();
        ListedHold earlier = hold(name);
        release(name, earlier); // not revoked
        assertThat(holder.release()).isTrue();
        assertThat(revoke(name, earlier)).isFalse();

        // Azure takes an acquire by the last holder for a repeat, and answers with the same token.
        Contender between = holder.rival();
        between.take();
        assertThat(between.release()).isTrue();

        // The same holder with a higher token, which the operator has not fenced off.
        assertThat(holder.take()).isGreaterThan(earlier.token());
        assertThat(revoke(name, earlier)).isFalse();
        assertThat(holder.renew()).isTrue();
    }

    @Test
    @DisplayName("O3: a revoked lock becomes free without an operator, but not before its lease would have ended")
    default void freesARevokedLockAtTheEndOfItsLease() {
        // On a slow machine, a short lease can end before the revocation. Only then is a longer one taken.
        ShortLeases.lengthen(leaseTime().multipliedBy(3), Duration.ofHours(1), leaseTime -> {
            Contender holder = new Contender(this);
            String name = holder.name();
            long before = time().nanos();
            Granted grant = holder.takeFor(leaseTime);
            boolean revoked = operate(directory -> directory
                    .inspect(name)
                    .filter(lock -> !lock.holds().isEmpty())
                    .flatMap(lock -> directory.revoke(name, lock.holds().get(0)))
                    .defaultIfEmpty(false));
            if (revoked) {
                holder.rival().takeWhenFree();
            }
            assertThat(Duration.ofNanos(time().nanos() - before))
                    .as(revoked ? "the age of a revoked lease" : "the age of a lease that could not be revoked")
                    .isGreaterThanOrEqualTo(ContractTime.atLeast(grant.leaseTime()));
            return revoked;
        });
    }

    private boolean isListed(String name) {
        return operate(directory -> directory.inspect(name).hasElement());
    }

    private ListedHold hold(String name) {
        return operate(directory -> directory.inspect(name)).holds().get(0);
    }

    private boolean revoke(String name, ListedHold hold) {
        return operate(directory -> directory.revoke(name, hold));
    }

    private void release(String name, ListedHold hold) {
        operate(directory -> directory.release(name, hold).thenReturn(true));
    }
}
