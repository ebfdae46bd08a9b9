package io.reactivelock.spring.client;

import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.spring.internal.StrippingBindHandler;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/** Fails startup with the upgrade step if a property tries to turn fencing down. Runs before {@link UnknownProperties}. */
final class RemovedProperties implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    private static final String PREFIX = "reactive-lock.fencing.";
    private static final String OPT_OUT = " Set fenced = FALSE on a method that protects no SQL data, or list a pool"
            + " without guarded data in reactive-lock.fencing.exclude.";

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        Binder binder = StrippingBindHandler.binder(context.getEnvironment());
        if (!binder.bind(PREFIX + "required", Boolean.class).orElse(true)) {
            throw new StartupException(
                    PREFIX + "required is false, but fencing is always required.", "Delete the property." + OPT_OUT);
        }
        reject(binder, "enabled", OPT_OUT);
        reject(binder, "connections", " The pools check each write, and explicit checks keep working." + OPT_OUT);
        reject(binder, "transactions", " The pools check each transaction under a fenced lock.");
    }

    private static void reject(Binder binder, String name, String advice) {
        if (binder.bind(PREFIX + name, String.class).isBound()) {
            throw new StartupException(
                    PREFIX + name + " no longer exists, because fencing is always on.",
                    "Delete the property." + advice);
        }
    }
}
