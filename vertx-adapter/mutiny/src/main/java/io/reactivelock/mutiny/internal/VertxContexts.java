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
    private static final @Nullable Version VERSION = Libraries.find("io.vertx.core.internal.ContextInternal")
            .flatMap(Vertx5::link)
            .or(() -> Libraries.find("io.vertx.core.impl.ContextInternal").flatMap(Vertx4::link))
            .orElse(null);

    private VertxContexts() {}

    static boolean areSupported() {
        return VERSION != null;
    }

    /** Throws unless the operations of this class work. */
    static void require() {
        version();
    }

    /** Returns the maps with the local data of a context. */
    static List<Map<?, ?>> data(Context context) {
        return version().data(context);
    }

    /** Returns a context on the same event loop, with a copy of the local data. */
    static Context copy(Context context) {
        return version().copy(context);
    }

    /** Runs a task on a context, and at once if this thread is its event loop. */
    static void emit(Context context, Runnable task) {
        version().emit(context, nothing -> task.run());
    }

    private static Version version() {
        if (VERSION == null) {
            throw new IllegalStateException("this version of Vert.x hides the data of a context, and with it the"
                    + " Hibernate Reactive transactions; use Vert.x 4.5 or 5");
        }
        return VERSION;
    }

    private interface Version {
        List<Map<?, ?>> data(Context context);

        Context copy(Context context);

        void emit(Context context, Handler<Void> task);
    }

    private static final class Vertx5 implements Version {
        static Optional<Version> link(Class<?> context) {
            try {
                context.getMethod("owner").getReturnType().getMethod("contextLocals");
                context.getMethod("duplicate", boolean.class);
                context.getMethod("emit", Handler.class);
                return Optional.of(new Vertx5());
            } catch (NoSuchMethodException otherVersion) {
                return Optional.empty();
            }
        }

        @Override
        public List<Map<?, ?>> data(Context context) {
            List<Map<?, ?>> maps = new ArrayList<>();
            for (var slot : ((VertxInternal) context.owner()).contextLocals()) {
                if (context.getLocal(slot) instanceof Map<?, ?> map) {
                    maps.add(map);
                }
            }
            return maps;
        }

        @Override
        public Context copy(Context context) {
            return ((ContextInternal) context).duplicate(true);
        }

        @Override
        public void emit(Context context, Handler<Void> task) {
            ((ContextInternal) context).emit(task);
        }
    }

    /** This module is compiled against Vert.x 5, so it reaches version 4 by reflection. */
    private record Vertx4(Method locals, Method duplicate, Method emit) implements Version {
        static Optional<Version> link(Class<?> context) {
            try {
                return Optional.of(new Vertx4(
                        context.getMethod("localContextData"),
                        context.getMethod("duplicate"),
                        context.getMethod("emit", Handler.class)));
            } catch (NoSuchMethodException otherVersion) {
                return Optional.empty();
            }
        }

        @Override
        public List<Map<?, ?>> data(Context context) {
            return List.of(map(context));
        }

        @Override
        public Context copy(Context context) {
            Context copy = (Context) Libraries.call(duplicate, context);
            map(copy).putAll(map(context));
            return copy;
        }

        @Override
        public void emit(Context context, Handler<Void> task) {
            Libraries.call(emit, context, task);
        }

        @SuppressWarnings("unchecked") // the result of localContextData
        private Map<Object, Object> map(Context context) {
            return (Map<Object, Object>) Libraries.call(locals, context);
        }
    }
}
