package io.reactivelock.conformance;

import static io.reactivelock.conformance.Step.call;
import static io.reactivelock.conformance.Step.observe;
import static io.reactivelock.conformance.Write.locked;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.conformance.Write.Mode;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.TcpFaults.Cut;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Adds the tests of what only the guards for Reactor, Vert.x and Mutiny offer: their own clients and options. */
public abstract class GuardContract extends WriteContract {
    @Test
    void reportsTheAdvanceBeforeTheWork() {
        List<String> events = new CopyOnWriteArrayList<>();
        scene().configureGuard(options -> options.observer(new FencingGuardObserver() {
            @Override
            public void advanced(String resource, FencingToken token, Duration took) {
                events.add(resource);
            }
        }));
        for (Account account : scene().knownAndNewAccount()) {
            events.clear();

            scene().call(locked(account, observe(work -> events.add("work")))).succeeds();

            assertThat(events).containsExactly(account.name(), "work");
            assertThatThrownBy(account::tryDepositOfPredecessor).isInstanceOf(StaleTokenException.class);
        }
    }

    @Test
    void acquiresAboveAFenceThatRejectedAnEarlierCall() { // D4
        scene().configureGuard(options -> options.grants(1));
        Account account = scene().knownAccount();
        account.advanceForSuccessor();

        scene().call(locked(account, account.deposit())).failure().isInstanceOf(StaleTokenException.class);
        scene().deposit(account);

        assertThat(account.balance()).isOne();
    }

    @Test
    void fencesTheNameOfTheLeaseIfTheClientRenamesTheLock() {
        decorateRequests(request -> request.name(request.name().replace("alias of ", "")));
        for (Account account : scene().knownAndNewAccount()) {
            scene().call(new Write(Mode.FENCED, List.of("alias of " + account.name()), 0, List.of(account.deposit())))
                    .succeeds();

            assertThatThrownBy(account::tryDepositOfPredecessor).isInstanceOf(StaleTokenException.class);
        }
    }

    @Test
    void failedAdvanceOfANestedCallKeepsTheOuterMinimumHold() { // C10
        decorateRequests(request -> request.holdAtLeast(request.leaseTime()));
        Account account = new Account(scene().fixture, Bank.BROKEN);

        scene().call(Write.of(Mode.UNFENCED, account, call(locked(account, account.deposit()))))
                .failure()
                .isInstanceOf(FencingGuardException.class);

        assertThat(account.isLocked()).isTrue();
    }

    @Test
    void connectionLossAtTheFirstRequestIsTransientAndFreesTheLock() { // C10, E9
        for (Account account : scene().knownAndNewAccount()) {
            Write write = Write.of(Mode.MINIMUM_HOLD, account, account.deposit());
            for (Write form : List.of(write, Write.of(Mode.UNFENCED, account, call(write)))) {
                scene().deposit(scene().knownAccount()); // opens a connection
                scene().fixture.proxy.refuse();
                scene().fixture.proxy.cutAfterRequestBytes(1, Cut.RESET);

                scene().call(form).failsTransiently();

                scene().fixture.proxy.heal();
                account.awaitRelease();
            }
            assertThat(account.balance()).isZero();
        }
    }

    @Test
    void revocationTimesOutDuringTheWorkAndSucceedsAfterIt() {
        Bank bank = scene().fixture.bank;
        for (Account account : scene().knownAndNewAccount()) {
            Pause pause = scene().pause();
            Call holder = scene().callUntil(pause, locked(account, account.deposit(), pause));
            long token = scene().fixture.store.lastToken(account.name());

            new Call(bank.impatientGuard.fenceOff(account.name(), token).toFuture(), () -> {}).failsTransiently();
            pause.resume();

            holder.succeeds();
            assertThat(bank.guard.fenceOff(account.name(), token).block(Patience.LIMIT))
                    .isTrue();
        }
    }

    private void decorateRequests(UnaryOperator<LockRequest> change) {
        scene().decorateClient(locks -> (LockClient) Proxy.newProxyInstance(
                LockClient.class.getClassLoader(), new Class<?>[] {LockClient.class}, (proxy, method, arguments) -> {
                    if (arguments != null && arguments[0] instanceof LockRequest request) {
                        arguments[0] = change.apply(request);
                    }
                    return method.invoke(locks, arguments);
                }));
    }
}
