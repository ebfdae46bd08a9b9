package io.reactivelock.spring.internal.databases;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanClassLoaderAware;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Skips Spring Boot 3's R2DBC auto-configuration in a JDBC application. The starter includes an R2DBC driver, so Boot 3
 * would require an R2DBC URL and create no {@code DataSource}. Boot 4 does that only with its own R2DBC starter.
 */
final class UnusedR2dbcDriver implements AutoConfigurationImportFilter, EnvironmentAware, BeanClassLoaderAware {
    private static final String BOOT_3_CLASS = "org.springframework.boot.autoconfigure.r2dbc.R2dbcAutoConfiguration";

    private boolean hasUrl;
    private boolean hasR2dbcStarter;

    @Override
    public void setEnvironment(Environment environment) {
        hasUrl = environment.containsProperty("spring.r2dbc.url");
    }

    @Override
    public void setBeanClassLoader(ClassLoader loader) {
        hasR2dbcStarter = ClassUtils.isPresent("org.springframework.r2dbc.core.DatabaseClient", loader)
                || ClassUtils.isPresent("io.r2dbc.pool.ConnectionPool", loader);
    }

    @Override
    public boolean[] match(@Nullable String[] configurations, AutoConfigurationMetadata metadata) {
        boolean[] matches = new boolean[configurations.length];
        for (int i = 0; i < matches.length; i++) {
            matches[i] = hasUrl || hasR2dbcStarter || !BOOT_3_CLASS.equals(configurations[i]);
        }
        return matches;
    }
}
