package io.reactivelock.quarkus.internal;

import java.util.List;
import java.util.stream.Stream;

/** An optional Quarkus extension. A class of that extension shows its presence, and enables the beans that need it. */
enum Feature {
    JDBC(
            "io/quarkus/agroal/DataSource",
            "JdbcDatabase",
            "JtaFence",
            "TransactionalMethods$Required",
            "TransactionalMethods$RequiresNew"),
    HIBERNATE_ORM("io/quarkus/hibernate/orm/runtime/JPAConfig", "PersistenceUnits"),
    SQL_CLIENT("io/quarkus/reactive/datasource/ReactiveDataSource", "ReactiveDatabase"),
    HIBERNATE_REACTIVE("org/hibernate/reactive/mutiny/Mutiny", "SessionBeans", "ReactiveMergeCheck"),
    REACTIVE_TRANSACTIONAL("io/quarkus/reactive/transaction/runtime/TransactionalInterceptorRequired"),
    PANACHE("io/quarkus/hibernate/reactive/panache/common/WithTransaction"),
    FLYWAY("io/quarkus/flyway/FlywayConfigurationCustomizer", "FlywaySessions"),
    LIQUIBASE("io/quarkus/liquibase/LiquibaseFactory", "LiquibaseSessions", "LiquibaseSessions$Creation"),
    CACHE("io/quarkus/cache/CacheResult", "HolderCacheInterceptor"),
    HEALTH("org/eclipse/microprofile/health/Readiness", "LockReadiness"),
    METERS("io/micrometer/core/instrument/MeterRegistry", "MeterBeans");

    private final String marker;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
    private final List<String> beans;

    Feature(String marker, String... beans) {
        this.marker = marker + ".class";
        this.beans = List.of(beans);
    }

    static List<Feature> present() {
        ClassLoader application = Thread.currentThread().getContextClassLoader();
        return Stream.of(values())
                .filter(each -> application.getResource(each.marker) != null)
                .toList();
    }

    Stream<String> beanClasses() {
        return beans.stream().map(name -> Feature.class.getPackageName() + "." + name);
    }
}
