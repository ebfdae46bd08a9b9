package io.reactivelock.spring.entities;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.reactivelock.blocking.internal.hibernate.CacheModes;
import io.reactivelock.blocking.internal.hibernate.Hold;
import io.reactivelock.blocking.internal.hibernate.OverwriteCheck;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.util.ArrayList;
import java.util.List;
import org.hibernate.SessionFactory;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.CacheConcurrencyStrategy;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.cfg.Configuration;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.spi.EventSource;
import org.hibernate.event.spi.MergeEvent;
import org.hibernate.type.SqlTypes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The second-level cache holds JSON as it was written, whereas its column normalises it. */
@Tag("long")
class CachedJsonTest {
    private static final String JSON = "{\"weight\":1,\"to\":\"" + "x".repeat(100) + "\"}";

    @Entity(name = "letter")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
    static class Letter {
        @Id
        String id = "a";

        @JdbcTypeCode(SqlTypes.JSON)
        String content = JSON;
    }

    @Test
    void aLongDocumentFromTheCacheIsNoConflict() {
        try (SessionFactory unit = new Configuration()
                .addAnnotatedClass(Letter.class)
                .setProperty("jakarta.persistence.jdbc.url", EntityFlowsTest.newDatabase())
                .setProperty("hibernate.hbm2ddl.auto", "create-only")
                .setProperty("hibernate.cache.region.factory_class", "jcache")
                .setProperty("hibernate.cache.region_prefix", "json")
                .setProperty("hibernate.javax.cache.missing_cache_strategy", "create")
                .buildSessionFactory()) {
            List<Hold> holds = new ArrayList<>();
            OverwriteCheck check = new OverwriteCheck((SessionFactoryImplementor) unit, _ -> List.copyOf(holds));
            unit.inTransaction(session -> session.persist(new Letter()));
            Letter early = unit.fromSession(session -> session.find(Letter.class, "a"));
            assertThat(early.content).as("the cached text").isEqualTo(JSON);
            holds.add(new Hold("letter", 1));

            unit.inSession(session -> {
                CacheModes.bypass(session);
                OverwriteCheck.Comparison comparison = check.beforeMerge(new MergeEvent(early, (EventSource) session))
                        .orElseThrow();
                Letter row = session.find(Letter.class, "a");

                assertThat(row.content).isNotEqualTo(JSON);
                assertThatCode(() -> comparison.verify(row)).doesNotThrowAnyException();
            });
        }
    }
}
