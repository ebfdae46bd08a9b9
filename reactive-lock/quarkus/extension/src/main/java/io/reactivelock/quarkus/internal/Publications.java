package io.reactivelock.quarkus.internal;

import io.reactivelock.sql.internal.SchemaSite;
import javax.sql.DataSource;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Keeps the extension from creating tables that would stop PostgreSQL's logical replication. */
final class Publications {
    private Publications() {}

    /** Fails if a publication would include a schema's new tables, unless the application has asked for them. */
    static Mono<Void> requireNone(DataSource pool, String table, Settings settings) {
        return requireNone(site(pool, table), table, settings);
    }

    static Mono<Void> requireNone(Mono<SchemaSite> site, String table, Settings settings) {
        return settings.isSchemaRequested
                ? Mono.empty()
                : site.flatMap(found -> Mono.justOrEmpty(found.objection(table)))
                        .flatMap(objection -> Mono.error(new IllegalStateException(objection)));
    }

    static Mono<SchemaSite> site(DataSource pool, String table) {
        return Mono.fromCallable(() -> SchemaSite.of(pool, table)).subscribeOn(Schedulers.boundedElastic());
    }
}
