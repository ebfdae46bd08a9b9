package io.reactivelock.fencing.mutiny;

import io.reactivelock.mutiny.internal.Libraries;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Future;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hibernate.SessionFactory;
import org.hibernate.engine.jdbc.spi.JdbcServices;
import org.hibernate.engine.jdbc.spi.SqlExceptionHelper;
import org.hibernate.engine.jdbc.spi.SqlStatementLogger;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.reactive.common.spi.Implementor;
import org.hibernate.reactive.context.Context;
import org.hibernate.reactive.engine.ReactiveActionQueue;
import org.hibernate.reactive.mutiny.Mutiny;
import org.hibernate.reactive.pool.ReactiveConnection;
import org.hibernate.reactive.pool.ReactiveConnectionPool;
import org.hibernate.reactive.session.ReactiveSession;
import org.jspecify.annotations.Nullable;

/**
 * Opens sessions on a given connection. Hibernate Reactive has no API for that, so this class uses its internals. Their
 * packages depend on the version. The constructor finds them all, so that an unknown version fails at startup.
 */
final class PersistenceUnit {
    private final Pool pool;
    private final SessionFactoryImplementor core;
    private final JdbcServices services;
    private final Implementor factory;
    private final Context.Key<Mutiny.Session> currentSession;
    private final Constructor<?> newPool;
    private final Constructor<?> newSession;
    private final Constructor<?> newMutinySession;
    private final Supplier<Object> options;

    /** Older versions do not mark a transaction after a failure. */
    private final Optional<Method> isRollbackOnly;

    @SuppressWarnings("unchecked") // a key has the type of its first argument
    PersistenceUnit(Mutiny.SessionFactory bean, Pool pool) {
        this.pool = pool;
        try {
            // the argument can be a proxy of Quarkus, which has only the methods of the interface
            core = (SessionFactoryImplementor) bean.getCache().getSessionFactory();
            requireOneTenant(core);
            services = core.getJdbcServices();
            factory = (Implementor) create(constructor(internal("mutiny", "MutinySessionFactoryImpl"), 1), core);
            currentSession = (Context.Key<Mutiny.Session>)
                    create(constructor(internal("context", "BaseKey"), 2), Mutiny.Session.class, factory.getUuid());
            newPool = internal("pool", "ExternalSqlClientPool")
                    .getConstructor(Pool.class, SqlStatementLogger.class, SqlExceptionHelper.class);
            Class<?> session = internal("session", "ReactiveSessionImpl");
            Class<?>[] parameters = constructor(session, 3).getParameterTypes();
            newSession = session.getConstructor(parameters[0], parameters[1], ReactiveConnection.class);
            options = options(parameters[1], core);
            newMutinySession =
                    internal("mutiny", "MutinySessionImpl").getConstructor(ReactiveSession.class, factory.getClass());
            isRollbackOnly = Libraries.findInHibernate("session", "RollbackOnlyTransactions")
                    .flatMap(type -> Libraries.method(type, "isMarkedForRollbackOnly"));
            requireStepsOfTransaction();
        } catch (ReflectiveOperationException | LinkageError e) {
            throw new IllegalStateException(
                    "FencedSessions needs Hibernate Reactive 3.2 to 5.1, but this version lacks " + e.getMessage(), e);
        }
    }

    private static void requireOneTenant(SessionFactoryImplementor core) {
        if (core.getCurrentTenantIdentifierResolver() != null
                || core.getSessionFactoryOptions().isMultiTenancyEnabled()) {
            throw new IllegalArgumentException(
                    "factory must have one tenant, because each session uses the guard's pool");
        }
    }

    /** The JVM would link these steps of {@link SessionTransaction} only in the first write, some after its commit. */
    private static void requireStepsOfTransaction() throws NoSuchMethodException {
        ReactiveSession.class.getMethod("reactiveAutoflush");
        ReactiveSession.class.getMethod("reactiveClose");
        ReactiveSession.class.getMethod("getReactiveActionQueue");
        ReactiveActionQueue.class.getMethod("beforeTransactionCompletion");
        ReactiveActionQueue.class.getMethod("afterTransactionCompletion", boolean.class);
    }

    private static Object create(Constructor<?> constructor, Object... arguments) {
        return Libraries.call(constructor, null, arguments);
    }

    static Class<?> internal(String area, String name) throws ClassNotFoundException {
        return Libraries.findInHibernate(area, name).orElseThrow(() -> new ClassNotFoundException(name));
    }

    private static Constructor<?> constructor(Class<?> type, int parameters) throws NoSuchMethodException {
        return Stream.of(type.getConstructors())
                .filter(each -> each.getParameterCount() == parameters)
                .findAny()
                .orElseThrow(() -> new NoSuchMethodException("the constructor of " + type.getName()));
    }

    /** Up to Hibernate ORM 7, the builder of a session is also its options. */
    private static Supplier<Object> options(Class<?> type, SessionFactory core) throws NoSuchMethodException {
        if (type.isInstance(core.withOptions())) {
            return core::withOptions;
        }
        Constructor<?> defaults = type.getConstructor(SessionFactoryImplementor.class);
        return () -> create(defaults, core);
    }

    /** Runs a task on the current Vert.x context, or on a new one. */
    Executor contexts() {
        return factory.getContext();
    }

    /** Goes through Hibernate's adapter for Vert.x pools, which alone can create its kind of connection. */
    Uni<ReactiveSession> open(SqlConnection connection) {
        ReactiveConnectionPool adapter = (ReactiveConnectionPool)
                create(newPool, poolOf(connection), services.getSqlStatementLogger(), services.getSqlExceptionHelper());
        return Uni.createFrom().completionStage(adapter.getConnection()).map(adapted ->
                (ReactiveSession) create(newSession, core, options.get(), adapted));
    }

    boolean usesPool(@Nullable Object other) {
        return pool.equals(other);
    }

    private Pool poolOf(SqlConnection connection) {
        Class<?>[] type = {Pool.class};
        return (Pool) Proxy.newProxyInstance(Pool.class.getClassLoader(), type, (proxy, method, arguments) -> {
            try {
                return method.getName().equals("getConnection")
                        ? Future.succeededFuture(connection)
                        : method.invoke(pool, arguments);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        });
    }

    Mutiny.Session forMutiny(ReactiveSession session) {
        return (Mutiny.Session) create(newMutinySession, session, factory);
    }

    Mutiny.@Nullable Session current() {
        return factory.getContext().get(currentSession);
    }

    /** Makes a session the one that Panache and the factory find on the current Vert.x context. */
    void makeCurrent(Mutiny.Session session) {
        factory.getContext().put(currentSession, session);
    }

    /** Tells whether Hibernate would roll back its own transaction, because an operation of the session has failed. */
    boolean isRollbackOnly(ReactiveSession session) {
        return isRollbackOnly
                .map(method -> (Boolean) Libraries.call(method, null, session))
                .orElse(false);
    }
}
