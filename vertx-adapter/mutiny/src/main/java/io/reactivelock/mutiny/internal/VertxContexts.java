package io.reactivelock.mutiny.internal;

import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The operations on a context for which Vert.x has no API. Version 4 keeps all local data in one map. Version 5 has a
 * slot for each library, and Hibernate Reactive and Quarkus keep a map in theirs.
 */
final class VertxContexts {
    private static final boolean IS_VERSION_5 =
            Libraries.find("io.vertx.core.internal.ContextInternal").isPresent();
    private static final @Nullable Vertx4 VERSION_4 = Libraries.find("io.vertx.core.impl.ContextInternal")
            .flatMap(Vertx4::link)
            .orElse(null);

    private VertxContexts() {}

    static boolean areSupported() {
        return IS_VERSION_5 || VERSION_4 != null;
    }

    /** Throws unless the operations of this class work. */
    static void require() {
        if (!areSupported()) {
            throw new IllegalStateException("this version of Vert.x hides the data of a context, and with it the"
                    + " Hibernate Reactive transactions; use Vert.x 4.5 or 5");
        }
    }

    /** Returns the maps with the local data of a context. */
    static List<Map<?, ?>> data(Context context) {
        if (VERSION_4 != null) {
            return List.of(VERSION_4.data(context));
        }
        List<Map<?, ?>> maps = new ArrayList<>();
        for (var slot : ((VertxInternal) context.owner()).contextLocals()) {
            if (context.getLocal(slot) instanceof Map<?, ?> map) {
                maps.add(map);
            }
        }
        return List.copyOf(maps);
    }

    /** Returns a context on the same event loop, with a copy of the local data. */
    static Context copy(Context context) {
        if (VERSION_4 == null) {
            return ((ContextInternal) context).duplicate(true);
        }
        Context copy = (Context) Libraries.call(VERSION_4.duplicate(), context);
        VERSION_4.data(copy).putAll(VERSION_4.data(context));
        return copy;
    }

    /** Runs a task on a context, and at once if this thread is its event loop. */
    static void emit(Context context, Runnable task) {
        Handler<Void> handler = _ -> task.run();
        if (VERSION_4 == null) {
            ((ContextInternal) context).emit(handler);
        } else {
            Libraries.call(VERSION_4.emit(), context, handler);
        }
    }

    /** This module is compiled against Vert.x 5, so it reaches version 4 by reflection. */
    private record Vertx4(Method locals, Method duplicate, Method emit) {
        static Optional<Vertx4> link(Class<?> context) {
            try {
                return Optional.of(new Vertx4(
                        context.getMethod("localContextData"),
                        context.getMethod("duplicate"),
                        context.getMethod("emit", Handler.class)));
            } catch (NoSuchMethodException otherVersion) {
                return Optional.empty();
            }
        }

        @SuppressWarnings("unchecked") // the result of localContextData
        Map<Object, Object> data(Context context) {
            return (Map<Object, Object>) Libraries.call(locals, context);
        }
    }
}
