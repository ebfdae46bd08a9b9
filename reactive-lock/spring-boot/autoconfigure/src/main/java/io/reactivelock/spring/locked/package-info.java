/**
 * Auto-configuration of {@link io.reactivelock.spring.Locked} and {@link io.reactivelock.spring.LeaderOnly}.
 *
 * <p>Each auto-configuration registers one advisor. By default, leadership is checked first, then the lock is acquired,
 * and then the transaction begins, even if the application has ordered it first ({@code AdviceOrder}).
 * {@code ProxyChecker}, {@code JdkProxyChecker} and {@code SelfCallChecker} verify at startup that no call bypasses the
 * advice.
 *
 * <p>The advice is implemented in {@code internal.aop}, which is the place to start reading, and in
 * {@code internal.leader}.
 */
@NullMarked
package io.reactivelock.spring.locked;

import org.jspecify.annotations.NullMarked;
