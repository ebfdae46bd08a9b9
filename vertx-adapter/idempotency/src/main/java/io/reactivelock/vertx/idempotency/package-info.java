/**
 * The {@code Idempotency-Key} header for Vert.x Web: {@link io.reactivelock.vertx.idempotency.VertxIdempotency}. Key,
 * work and response commit in one transaction of PostgreSQL, MySQL or MariaDB. See {@code docs/idempotency.md}.
 */
@NullMarked
package io.reactivelock.vertx.idempotency;

import org.jspecify.annotations.NullMarked;
