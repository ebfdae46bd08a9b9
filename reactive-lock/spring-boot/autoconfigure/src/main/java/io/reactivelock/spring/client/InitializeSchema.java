package io.reactivelock.spring.client;

import io.reactivelock.spring.internal.StrippingBindHandler;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.env.Environment;

/** Modes for creating this library's schemas. */
enum InitializeSchema {
    /** A migration tool or the database owner creates the schema. */
    NEVER,
    /** The schema is verified at startup, and created or updated if it is missing or outdated. */
    ALWAYS;

    /** @param own the setting for one schema, which overrides the general one */
    static boolean isAlways(BeanFactory beans, @Nullable InitializeSchema own) {
        return chosen(beans, own) != NEVER;
    }

    /** Returns whether the application has chosen a mode itself, for one schema or for all. */
    static boolean isSetExplicitly(BeanFactory beans, @Nullable InitializeSchema own) {
        return chosen(beans, own) != null;
    }

    private static @Nullable InitializeSchema chosen(BeanFactory beans, @Nullable InitializeSchema own) {
        return own != null
                ? own
                : StrippingBindHandler.binder(beans.getBean("environment", Environment.class))
                        .bind("reactive-lock.initialize-schema", InitializeSchema.class)
                        .orElse(null);
    }
}
