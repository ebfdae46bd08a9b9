package io.reactivelock.conformance;

import static io.reactivelock.conformance.Account.SUCCESSORS_DEPOSIT;
import static io.reactivelock.conformance.Step.call;
import static io.reactivelock.conformance.Step.observe;
import static io.reactivelock.conformance.Write.locked;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.conformance.Write.Mode;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** Scenarios for a driver whose work is an {@link EntitySession}, and whose entity is in the second-level cache. */
public interface EntityScenarios {
    Scene scene();

    @Scenario(Guarantee.EARLIER_ENTITY)
    default void savesAnEarlierEntityThatNobodyElseHasChanged() {
        Account account = scene().knownAccount();

        scene().call(saveEarlierEntity(account, Session::proceed)).succeeds();

        assertThat(account.balance()).isOne();
    }

    @Scenario(Guarantee.EARLIER_ENTITY)
    default void losesNoUpdateToAnEarlierEntityThatAnotherHolderHasChanged() throws SQLException {
        Account account = scene().knownAccount();
        Pause pause = scene().pause();
        Call request = scene().callUntil(pause, saveEarlierEntity(account, pause));

        assertThat(account.tryDepositOfPredecessor()).isTrue();
        pause.resume();

        if (scene().has(Difference.DETACHED_ENTITY)) {
            request.failure().hasStackTraceContaining("pass the ID, and load inside the lock");
            assertThat(account.balance()).isEqualTo(SUCCESSORS_DEPOSIT);
        } else {
            request.succeeds();
            assertThat(account.balance()).isEqualTo(SUCCESSORS_DEPOSIT + 1);
        }
        account.awaitRelease();
    }

    @Scenario(Guarantee.CACHED_ENTITY)
    default void bypassesTheCacheUnlessTheWorkAsksForIt() throws SQLException {
        Account account = scene().knownAccount();
        AtomicLong hinted = new AtomicLong(-1);
        scene().call(Write.unlocked(Mode.TRANSACTION, account.read())).succeeds();
        assertThat(account.tryDepositOfPredecessor()).isTrue();

        scene().call(locked(account, work -> entities(work).readCached(account.name(), hinted::set)))
                .succeeds();
        scene().deposit(account);

        assertThat(hinted).as("the balance that a cache hint reads").hasValue(0);
        assertThat(account.balance()).isEqualTo(SUCCESSORS_DEPOSIT + 1);
    }

    /** A request loads an entity, and passes it to a locked method that changes and saves it. */
    private static Write saveEarlierEntity(Account account, Step beforeLock) {
        CompletableFuture<Object> entity = new CompletableFuture<>();
        Step remember = observe(request -> entity.complete(entities(request).entity()));
        Write sale = locked(account, work -> entities(work).depositAndMerge(entity.join()));
        return Write.unlocked(Mode.PLAIN, account.read(), remember, beforeLock, call(sale));
    }

    private static EntitySession<?> entities(Session<?> session) {
        return (EntitySession<?>) session;
    }
}
