package io.reactivelock.operate;

import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.FencingToken;
import io.reactivelock.LockBackendException;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** An operator that meets a fault at its n-th request to the store or the guard. */
final class InterruptedOperator {
    enum Fault {
        CRASH_BEFORE,
        CRASH_AFTER,
        LOST_REQUEST,
        LOST_REPLY
    }

    /** The requests in the order of their subscriptions. */
    final List<String> requests = new CopyOnWriteArrayList<>();

    private final Sinks.One<Boolean> crash = Sinks.one();
    private final LockOperations operations;
    private final int faulty;
    private final Fault fault;

    InterruptedOperator(LockBackend backend, FencingGuard guard, int faulty, Fault fault) {
        this.faulty = faulty;
        this.fault = fault;
        LockDirectory directory = new Directory(backend.directory().orElseThrow());
        LockBackend interrupted = new DelegatingLockBackend(backend) {
            @Override
            public Optional<LockDirectory> directory() {
                return Optional.of(directory);
            }
        };
        operations = LockOperations.create(interrupted).guard(new Guard(guard)).timeout(PATIENCE);
    }

    /** Emits the steps until the revocation ends or the operator crashes. */
    Flux<RevokeStep> revoke(Revocation revocation) {
        return operations.revoke(revocation).takeUntilOther(crash.asMono());
    }

    private <T> Mono<T> send(String name, Mono<T> request, RuntimeException noReply) {
        return Mono.defer(() -> {
            requests.add(name);
            if (requests.size() - 1 != faulty) {
                return request;
            }
            Mono<T> dead =
                    Mono.fromRunnable(() -> crash.tryEmitValue(true).orThrow()).then(Mono.never());
            return switch (fault) {
                case CRASH_BEFORE -> dead;
                case CRASH_AFTER -> request.then(dead);
                case LOST_REQUEST -> Mono.error(noReply);
                case LOST_REPLY -> request.then(Mono.error(noReply));
            };
        });
    }

    private final class Directory implements LockDirectory {
        private final LockDirectory real;

        Directory(LockDirectory real) {
            this.real = real;
        }

        @Override
        public Mono<ListedLock> inspect(String name) {
            return send("inspect", real.inspect(name), noReply());
        }

        @Override
        public Optional<LockListing> listing() {
            return real.listing();
        }

        @Override
        public Mono<Boolean> revoke(String name, ListedHold hold) {
            return send("revoke", real.revoke(name, hold), noReply());
        }

        @Override
        public Mono<Void> release(String name, ListedHold hold) {
            return send("release", real.release(name, hold), noReply());
        }

        private RuntimeException noReply() {
            return new LockBackendException("", LockBackendException.Kind.UNKNOWN, "no reply", null);
        }
    }

    private final class Guard implements FencingGuard {
        private final FencingGuard real;

        Guard(FencingGuard real) {
            this.real = real;
        }

        @Override
        public Mono<Void> advance(String resource, FencingToken token) {
            return real.advance(resource, token);
        }

        @Override
        public Mono<Boolean> fenceOff(String resource, long upTo) {
            return send(
                    "fenceOff",
                    real.fenceOff(resource, upTo),
                    new FencingGuardException(FencingGuardException.Kind.UNKNOWN, "no reply", null));
        }

        @Override
        public FencingGuardOptions options() {
            return real.options();
        }
    }
}
