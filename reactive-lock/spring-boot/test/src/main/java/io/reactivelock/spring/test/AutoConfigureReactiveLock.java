package io.reactivelock.spring.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;

/**
 * Test annotation that enables in-memory locks: a {@code LockBackend}, a {@code LockClient} with the application's
 * properties, {@code LockProfiles} and {@code @Locked}. Add it to a slice test such as {@code @DataR2dbcTest} or
 * {@code @WebFluxTest}, which has no locks otherwise. With {@code @SpringBootTest}, it keeps the locks in memory
 * instead of in Redis. A {@code LockBackend} or {@code LockClient} bean of the test takes precedence.
 *
 * <p>This artifact also adds the guard and fenced repositories to {@code @DataR2dbcTest}. They require PostgreSQL,
 * MySQL or MariaDB.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@ImportAutoConfiguration
public @interface AutoConfigureReactiveLock {}
