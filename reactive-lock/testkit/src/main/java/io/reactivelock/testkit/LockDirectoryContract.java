package io.reactivelock.testkit;

import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static io.reactivelock.testkit.LockBackendContract.newName;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.time.Duration;
import java.util.List;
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
        String name = newName();
        Holder holder = newHolder();
        assertThat(isListed(name)).isFalse();
        Granted grant = take(new AcquireCommand(name, holder, longLeaseTime(), 0, 5));

        ListedLock lock = operate(directory -> directory.inspect(name));
        assertThat(lock.name()).isEqualTo(name);
        assertThat(lock.limit()).isOne();
        assertThat(lock.waiting()).isZero();
        assertThat(lock.holds()).singleElement().satisfies(hold -> {
            assertThat(hold.holder()).isEqualTo(holder);
            assertThat(hold.isRevoked()).isFalse();
            assertThat(hold.permits()).isOne();
            assertThat(hold.token()).isEqualTo(grant.token() + grant.tokens() - 1);
            assertThat(hold.remaining()).isPositive();
        });
        assertThat(isListed(name + "x")).isFalse();

        assertThat(time().await(backend().release(name, holder))).isTrue();
        assertThat(isListed(name)).isFalse();
    }

    @Test
    @DisplayName("O3: a revoked holder can neither renew, release nor take its grant again, and the lock stays taken")
    default void revokesWithoutFreeing() {
        String name = newName();
        Holder holder = newHolder();
        take(command(name, holder));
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

        assertThat(isRenewed(name, holder)).isFalse();
        assertThat(time().await(backend().release(name, holder))).isFalse();
        assertThat(attempt(command(name, holder))).isNotInstanceOf(Granted.class);
        assertThat(attempt(command(name, newHolder()))).isNotInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("O3: a second operator can free a revoked lock, and the successor's token is higher")
    default void releasesARevokedLock() {
        String name = newName();
        Holder holder = newHolder();
        take(new AcquireCommand(name, holder, longLeaseTime(), 0, 5));
        ListedHold hold = hold(name);
        assertThat(revoke(name, hold)).isTrue();

        ListedHold standIn = hold(name);
        assertThat(revoke(name, standIn)).isTrue();
        release(name, standIn);
        assertThat(isListed(name)).isFalse();
        assertThat(time().await(backend().release(name, holder))).isFalse();

        Holder successor = newHolder();
        assertThat(take(command(name, successor)).token()).isGreaterThan(hold.token());
        release(name, hold); // a late duplicate
        assertThat(revoke(name, hold)).isFalse();
        assertThat(isRenewed(name, successor)).isTrue();
    }

    @Test
    @DisplayName("O3: a revocation ends only the grant that the operator saw")
    default void leavesOtherGrantsAlone() {
        String name = newName();
        Holder holder = newHolder();
        take(command(name, holder));
        ListedHold earlier = hold(name);
        release(name, earlier); // not revoked
        assertThat(time().await(backend().release(name, holder))).isTrue();
        assertThat(revoke(name, earlier)).isFalse();

        // Azure takes an acquire by the last holder for a repeat, and answers with the same token.
        Holder between = newHolder();
        take(command(name, between));
        assertThat(time().await(backend().release(name, between))).isTrue();

        // The same holder with a higher token, which the operator has not fenced off.
        assertThat(take(command(name, holder)).token()).isGreaterThan(earlier.token());
        assertThat(revoke(name, earlier)).isFalse();
        assertThat(isRenewed(name, holder)).isTrue();
    }

    @Test
    @DisplayName("O3: a revoked lock becomes free without an operator, but not before its lease would have ended")
    default void freesARevokedLockAtTheEndOfItsLease() {
        // On a slow machine, a short lease can end before the revocation. Only then is a longer one taken.
        for (Duration leaseTime = leaseTime().multipliedBy(3); ; leaseTime = leaseTime.multipliedBy(2)) {
            String name = newName();
            long before = time().nanos();
            Granted grant = take(new AcquireCommand(name, newHolder(), leaseTime, 0, 1));
            boolean revoked = operate(directory -> directory
                    .inspect(name)
                    .filter(lock -> !lock.holds().isEmpty())
                    .flatMap(lock -> directory.revoke(name, lock.holds().get(0)))
                    .defaultIfEmpty(false));
            if (revoked) {
                Replies.pollGrant(time(), backend().tryAcquire(command(name, newHolder())));
                assertThat(Duration.ofNanos(time().nanos() - before))
                        .isGreaterThanOrEqualTo(ContractTime.atLeast(grant.leaseTime()));
                return;
            }
            assertThat(Duration.ofNanos(time().nanos() - before))
                    .as("the age of a lease that the operator could not revoke")
                    .isGreaterThanOrEqualTo(ContractTime.atLeast(grant.leaseTime()));
        }
    }

    private AcquireCommand command(String name, Holder holder) {
        return new AcquireCommand(name, holder, longLeaseTime(), 0, 1);
    }

    private AttemptResult attempt(AcquireCommand command) {
        return time().await(ShortLeases.attempt(backend(), command, time()));
    }

    private Granted take(AcquireCommand command) {
        return Replies.grant(attempt(command));
    }

    private boolean isRenewed(String name, Holder holder) {
        Renewal renewal = new Renewal(name, holder, longLeaseTime());
        return time().await(backend().renew(List.of(renewal)).single()) instanceof RenewalResult.Renewed;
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
