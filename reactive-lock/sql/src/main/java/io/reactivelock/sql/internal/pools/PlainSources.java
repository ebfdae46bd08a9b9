package io.reactivelock.sql.internal.pools;

import java.util.List;
import javax.sql.DataSource;

/** Recognises the pools and drivers whose connections all lead to one address. Any other source may be a router. */
public final class PlainSources {

    /** The drivers' own sources, and the pools of which this library knows nothing else. */
    private static final List<String> WITHOUT_KIND = List.of(
            "com.alibaba.druid.pool.DruidDataSource",
            "com.mchange.",
            "org.postgresql.",
            "org.mariadb.",
            "com.mysql.",
            "org.springframework.jdbc.datasource.AbstractDriverBasedDataSource");

    private PlainSources() {}

    public static boolean includes(DataSource source) {
        for (Class<?> type = source.getClass(); type != null; type = type.getSuperclass()) {
            if (KnownPools.own(type) || WITHOUT_KIND.stream().anyMatch(type.getName()::startsWith)) {
                return true;
            }
        }
        return false;
    }
}
