package io.reactivelock.command;

import io.reactivelock.command.store.Address;
import io.reactivelock.command.store.Drivers;
import io.reactivelock.command.store.FirstReplyWait;
import io.reactivelock.command.store.OpenStore;
import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.command.terminal.ExitCode;
import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.shared.internal.TypedInput;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import reactor.core.Exceptions;
import reactor.core.publisher.Mono;

/** The lock store and the guard of one call. Opens each on first use, which must be on the main thread. */
final class Stores {
    static final Option STORE = Option.valued("--store", "URL", "the lock store, or @FILE; default: $RLOCK_STORE");
    static final Option PREFIX =
            Option.valued("--prefix", "TEXT", "the key prefix in Redis or etcd; default: $RLOCK_PREFIX");
    static final Option FENCE = Option.valued("--fence", "URL", "the guard's storage, or @FILE; default: $RLOCK_FENCE");

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_CAUSES = 5;

    private final @Nullable Address store;
    private final @Nullable Address fence;
    private final @Nullable String prefix;
    private final List<OpenStore<?>> opened = new ArrayList<>();
    private @Nullable LockBackend backend;
    private @Nullable FencingGuard guard;

    Stores(Arguments arguments, Map<String, String> environment) {
        store = address(arguments, STORE, environment, "RLOCK_STORE");
        fence = address(arguments, FENCE, environment, "RLOCK_FENCE");
        prefix = setting(arguments, PREFIX, environment, "RLOCK_PREFIX").orElse(null);
    }

    private static @Nullable Address address(
            Arguments arguments, Option option, Map<String, String> environment, String variable) {
        return setting(arguments, option, environment, variable)
                .map(text -> Address.parse(text, arguments.has(option) ? option.name() : variable))
                .orElse(null);
    }

    /** An empty option switches the variable off. */
    private static Optional<String> setting(
            Arguments arguments, Option option, Map<String, String> environment, String variable) {
        return arguments
                .text(option)
                .or(() -> Optional.ofNullable(environment.get(variable)))
                .map(TypedInput::strip)
                .filter(text -> !text.isEmpty());
    }

    /** Returns the store's address, whose {@code toString} has no password. */
    Address address() {
        if (store == null) {
            throw CommandFailure.usage("no store is given; set RLOCK_STORE or --store, such as redis://HOST:6379");
        }
        return store;
    }

    LockBackend backend() {
        if (backend == null) {
            backend = open(address(), () -> Drivers.backend(address(), prefix));
        }
        return backend;
    }

    /** Returns the backend once the store replies. A refusal is a reply: an operator can lack the right to ping. */
    LockBackend awaitBackend() {
        FirstReplyWait.FOR_STORE
                .await(backend().ping().onErrorComplete(failure -> !FirstReplyWait.mayPass(failure)))
                .block();
        return backend();
    }

    boolean hasGuard() {
        return fence != null;
    }

    Optional<FencingGuard> guard() {
        Address address = fence;
        if (guard == null && address != null) {
            guard = open(address, () -> Drivers.guard(address));
        }
        return Optional.ofNullable(guard);
    }

    /** Returns the operator's view of the store, with the guard if one is given. */
    LockOperations operations() {
        LockOperations operations = LockOperations.create(awaitBackend());
        return guard().map(operations::guard).orElse(operations);
    }

    /** Creates or upgrades the tables of the store and the guard. */
    void createSchemas() {
        backend();
        guard();
        awaitBackend();
        opened.forEach(it -> it.createSchema().block());
    }

    /** Fails unless the store replies. */
    void ping() {
        FirstReplyWait.FOR_STORE.await(backend().ping()).block();
    }

    private <T> T open(Address address, Supplier<OpenStore<T>> driver) {
        try {
            OpenStore<T> result = driver.get();
            opened.add(result);
            return result.value();
        } catch (CommandFailure e) {
            throw e;
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(address + ": " + describe(e));
        } catch (RuntimeException e) {
            throw new CommandFailure(ExitCode.UNAVAILABLE, address + ": " + describe(e));
        }
    }

    /** Returns the messages of a failure and its causes in one line, without passwords. */
    String describe(Throwable failure) {
        StringBuilder text = new StringBuilder();
        Throwable cause = Exceptions.unwrap(failure);
        // A backend's advice for a failed connection would mislead here.
        Optional<Throwable> tls = Stream.iterate(cause, Objects::nonNull, Throwable::getCause)
                .limit(2 * MAX_CAUSES)
                .filter(SSLException.class::isInstance)
                .findFirst();
        if (tls.isPresent()) {
            text.append("TLS failed; check sslmode, sslrootcert and sslcert: ");
            cause = tls.get();
        }
        for (int i = 0; cause != null && i < MAX_CAUSES; i++, cause = cause.getCause()) {
            String message = cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
            if (text.indexOf(message) < 0) {
                text.append(i == 0 ? "" : ": ").append(message);
            }
        }
        String line = text.toString().replace('\n', ' ').replace("run createSchema()", "run rlock init");
        boolean plain = Stream.of(store, fence)
                .anyMatch(it -> it != null && it.kind().isSql() && !it.tls().isOn());
        return hideSecrets(
                plain && line.contains("Access denied") ? line + "; if the user needs TLS, add sslmode" : line);
    }

    String hideSecrets(String line) {
        String hidden = store == null ? line : store.hideSecrets(line);
        return fence == null ? hidden : fence.hideSecrets(hidden);
    }

    /** Closes the drivers. A failure is only reported, because the command has its result. */
    void close(Terminal terminal) {
        try {
            Mono.whenDelayError(opened.stream().map(OpenStore::close).toList()).block(CLOSE_TIMEOUT);
        } catch (RuntimeException e) {
            terminal.say("a connection was not closed: " + describe(e));
        }
    }
}
