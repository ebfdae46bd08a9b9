package io.reactivelock.sql.internal.pools;

import java.util.List;
import javax.sql.DataSource;

/** Recognises the pools and drivers whose connections all lead to one address. Any other source may be a router. */
public final class PlainSources {
    private static final List<String> PREFIXES = List.of(
            "com.zaxxer.hikari.",
            "org.apache.commons.dbcp2.",
            "org.apache.tomcat.",
            "io.agroal.",
            "com.alibaba.druid.pool.DruidDataSource",
            "com.mchange.",
            "org.postgresql.",
            "org.mariadb.",
            "com.mysql.",
            "org.springframework.jdbc.datasource.AbstractDriverBasedDataSource");

    private PlainSources() {}

    public static boolean includes(DataSource source) {
        for (Class<?> type = source.getClass(); type != null; type = type.getSuperclass()) {
            if (PREFIXES.stream().anyMatch(type.getName()::startsWith)) {
                return true;
            }
        }
        return false;
    }
}
