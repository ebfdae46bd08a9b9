package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.shared.internal.reflection.ForeignMember.field;
import static io.reactivelock.sql.internal.drivers.DriverParts.named;

import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.shared.internal.reflection.ForeignMember;
import io.reactivelock.shared.internal.reflection.ForeignType;
import io.reactivelock.shared.internal.reflection.HiddenPart;
import java.lang.reflect.Proxy;
import java.util.Objects;
import reactor.core.Scannable;

/** Finds out whether a driver's new connection is set up like one from an R2DBC pool. Thread-safe. */
public final class R2dbcPools {
    private static final String POOL = "io.r2dbc.pool.ConnectionPool";
    private static final ForeignType CONFIGURATION = named("io.r2dbc.pool.ConnectionPoolConfiguration");
    private static final String BOOT_WRAPPER = "org.springframework.boot.r2dbc.OptionsCapableConnectionFactory";

    private static final ForeignMember CREATE = field(named(POOL), "create");
    private static final ForeignMember SUPPLIER = field(named("reactor.core.publisher.MonoDefer"), "supplier");
    private static final ForeignMember POST_ALLOCATE = field(CONFIGURATION, "postAllocate");
    private static final ForeignMember PRE_RELEASE = field(CONFIGURATION, "preRelease");
    private static final HiddenPart HOOKS = new HiddenPart(
            "its postAllocate hook",
            "transactions that wait for a lock can take all the connections that its holder needs",
            "Use a supported version of r2dbc-pool, and on the module path open it and reactor-core to"
                    + " io.reactivelock.sql.");

    private R2dbcPools() {}

    /** Returns whether a factory is r2dbc-pool, or Spring Boot's wrapper around it, which only adds the options. */
    static boolean isPool(ConnectionFactory factory) {
        return R2dbcDrivers.isPoolObject(factory)
                || (factory.getClass().getName().equals(BOOT_WRAPPER)
                        && ((Wrapped<?>) factory).unwrap() instanceof ConnectionFactory inner
                        && isPool(inner));
    }

    /**
     * Returns whether no hook or unknown wrapper is around the driver. Either may select a role or a schema.
     *
     * @param isForGuard whether only the guard's statements will run. The listeners of r2dbc-proxy need not see those
     */
    public static boolean isPlain(ConnectionFactory factory, boolean isForGuard) {
        if (R2dbcDrivers.isDriverObject(factory)) {
            return true;
        }
        String type = (Proxy.isProxyClass(factory.getClass()) ? Proxy.getInvocationHandler(factory) : factory)
                .getClass()
                .getName();
        boolean onlyDelegates = type.equals(POOL)
                ? HOOKS.reach(factory, () -> hasNoHooks(factory)).orElse(false)
                : type.equals(BOOT_WRAPPER) || (isForGuard && type.startsWith("io.r2dbc.proxy."));
        return onlyDelegates
                && factory instanceof Wrapped<?> wrapper
                && wrapper.unwrap() instanceof ConnectionFactory inner
                && isPlain(inner, isForGuard);
    }

    /** The pool keeps its configuration only in the lambda of its checkout, around which it may have a retry. */
    private static boolean hasNoHooks(ConnectionFactory pool) throws ReflectiveOperationException {
        Scannable create = Scannable.from(CREATE.of(pool));
        Object checkout = SUPPLIER.of(Objects.requireNonNullElse(create.scan(Scannable.Attr.PARENT), create));
        Object configuration = ForeignMember.captured(CONFIGURATION, Objects.requireNonNull(checkout));
        return POST_ALLOCATE.of(configuration) == null && PRE_RELEASE.of(configuration) == null;
    }
}
