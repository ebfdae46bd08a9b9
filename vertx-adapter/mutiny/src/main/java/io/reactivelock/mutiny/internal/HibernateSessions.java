package io.reactivelock.mutiny.internal;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Optional;
import java.util.stream.Stream;

/** Recognises the sessions of Hibernate Reactive by their methods, so that this module does not need that library. */
final class HibernateSessions {
    private static final String PACKAGE = "org.hibernate.reactive.";

    /** The getter of a session's connection, for all four kinds of session. */
    private static final ClassValue<Optional<Method>> CONNECTION = new ClassValue<>() {
        @Override
        protected Optional<Method> computeValue(Class<?> type) {
            return Stream.of(type.getInterfaces())
                            .anyMatch(role -> role.getName().startsWith(PACKAGE))
                    ? Stream.of(type.getMethods())
                            .filter(method -> method.getName().equals("getReactiveConnection"))
                            .findAny()
                    : Optional.empty();
        }
    };

    private HibernateSessions() {}

    /** Asks the connection, because a session has a "current transaction" as soon as its {@code Uni} is built. */
    static boolean haveTransaction(Collection<?> values) {
        try {
            for (Object value : values) {
                Method getter = CONNECTION.get(value.getClass()).orElse(null);
                if (getter != null
                        && (Boolean) getter.getReturnType()
                                .getMethod("isTransactionInProgress")
                                .invoke(getter.invoke(value))) {
                    return true;
                }
            }
            return false;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot tell whether Hibernate Reactive has an open transaction", e);
        }
    }
}
