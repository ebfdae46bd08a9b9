package io.reactivelock.mutiny.internal;

import static io.reactivelock.mutiny.internal.Libraries.findInHibernate;
import static io.reactivelock.mutiny.internal.Libraries.method;
import static io.reactivelock.shared.internal.reflection.ForeignType.hierarchy;

import io.reactivelock.shared.internal.Warnings;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/** Inspects the Hibernate Reactive sessions on a Vert.x context by reflection, because that library is optional. */
final class HibernateSessions {
    private static final boolean HAS_HIBERNATE =
            Libraries.find("org.hibernate.reactive.mutiny.Mutiny").isPresent();

    private static final Set<String> SESSIONS = Set.of(
            "org.hibernate.reactive.mutiny.Mutiny$Session",
            "org.hibernate.reactive.mutiny.Mutiny$StatelessSession",
            "org.hibernate.reactive.stage.Stage$Session",
            "org.hibernate.reactive.stage.Stage$StatelessSession");

    /** Quarkus marks a {@code @Transactional} method with one of these keys, and begins at its first statement. */
    private static final List<String> TRANSACTIONAL =
            List.of("hibernate.reactive.methodTransactional", "reactive.transaction.active");

    /** The function that reads the state of a session, or empty for a class that is not a session. */
    private static final ClassValue<Optional<Function<Object, SessionState>>> STATE_READERS = new ClassValue<>() {
        @Override
        protected Optional<Function<Object, SessionState>> computeValue(Class<?> type) {
            return hierarchy(type)
                    .filter(role -> SESSIONS.contains(role.getName()))
                    .findAny()
                    .map(role -> stateReader(type, role));
        }
    };

    private static final AtomicBoolean IS_PROBED = new AtomicBoolean();

    private HibernateSessions() {}

    static void checkLibraries() {
        if (HAS_HIBERNATE) {
            VertxContexts.require();
        }
    }

    /** Emits the state of this thread's context. A session may be used only on its event loop. */
    static Mono<SessionState> state() {
        Context context = Vertx.currentContext();
        if (context == null || !VertxContexts.areSupported()) {
            return Mono.just(SessionState.NONE);
        }
        if (HAS_HIBERNATE && !IS_PROBED.get() && !IS_PROBED.getAndSet(true)) {
            Context scratch = VertxContexts.copy(context);
            VertxContexts.emit(scratch, () -> probe(scratch));
        }
        List<Supplier<SessionState>> sessions = new ArrayList<>();
        for (Map<?, ?> data : VertxContexts.data(context)) {
            for (Map.Entry<?, ?> entry : data.entrySet()) {
                Object value = entry.getValue();
                if (value instanceof Boolean isOn
                        && isOn
                        && entry.getKey() instanceof String key
                        && TRANSACTIONAL.contains(key)) {
                    return Mono.just(SessionState.TRANSACTION);
                }
                if (value != null) {
                    STATE_READERS.get(value.getClass()).ifPresent(reader -> sessions.add(() -> reader.apply(value)));
                }
            }
        }
        if (sessions.isEmpty()) {
            return Mono.just(SessionState.NONE);
        }
        Mono<SessionState> state = Mono.fromSupplier(() -> sessions.stream()
                .map(Supplier::get)
                .max(Comparator.naturalOrder())
                .orElseThrow());
        return Mono.fromDirect(new EventLoopPublisher<>(state, new EventLoop(context, false), dropped -> {}));
    }

    /** Lets Hibernate store a value as it stores a session, because its versions have different places for them. */
    private static void probe(Context scratch) {
        Object marker = new Object();
        String outcome = "";
        try {
            Class<?> store = findInHibernate("context", "VertxContext").orElseThrow();
            Class<?> keyType = findInHibernate("context", "BaseKey").orElseThrow();
            Object key = keyType.getConstructor(Class.class, String.class).newInstance(Object.class, "probe");
            Method put = method(store, "put").orElseThrow();
            put.invoke(store.getConstructor().newInstance(), key, marker);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError otherVersion) {
            outcome = " The search ended with " + otherVersion;
        }
        if (VertxContexts.data(scratch).stream().noneMatch(data -> data.containsValue(marker))) {
            Warnings.logOnce("This version of Hibernate Reactive hides its sessions, so a lock inside a transaction"
                    + " may not be rejected. Take each lock before its transaction, or use version 3.2 to 5.1."
                    + outcome);
        }
    }

    /** Asks the connection, because a session has a "current transaction" as soon as its {@code Uni} is built. */
    private static Optional<Predicate<Object>> ofConnection(Class<?> type) {
        return method(type, "getReactiveConnection")
                .flatMap(connection -> method(connection.getReturnType(), "isTransactionInProgress")
                        .map(isOpen ->
                                session -> (Boolean) Libraries.call(isOpen, Libraries.call(connection, session))));
    }

    private static Function<Object, SessionState> stateReader(Class<?> type, Class<?> role) {
        Method isOpen = required(role, "isOpen");
        Method current = required(role, "currentTransaction");
        Method isRollbackOnly = required(current.getReturnType(), "isMarkedForRollback");
        // A delegating session hides its connection.
        Predicate<Object> hasTransaction =
                ofConnection(type).orElse(session -> Libraries.call(current, session) != null);
        return session -> {
            if (!hasTransaction.test(session)) {
                // The proxy that FencedSessions hands out stays "open" after its write has returned the connection.
                return !Proxy.isProxyClass(type) && (Boolean) Libraries.call(isOpen, session)
                        ? SessionState.OPEN
                        : SessionState.NONE;
            }
            Object transaction = Libraries.call(current, session);
            return transaction != null && (Boolean) Libraries.call(isRollbackOnly, transaction)
                    ? SessionState.ROLLBACK_ONLY
                    : SessionState.TRANSACTION;
        };
    }

    private static Method required(Class<?> type, String name) {
        return method(type, name)
                .orElseThrow(() -> new IllegalStateException("cannot tell whether this version of Hibernate Reactive"
                        + " has an open transaction; use version 3.2 to 5.1"));
    }
}
