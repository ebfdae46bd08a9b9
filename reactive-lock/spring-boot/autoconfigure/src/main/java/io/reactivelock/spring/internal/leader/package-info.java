/**
 * The advice and the elections behind {@code @LeaderOnly}.
 *
 * <p>{@code ElectionRegistry} detects the annotated methods, and starts one {@code LeaderCandidate} per election. A
 * candidate that wins the lock begins a {@code LeaderTerm}, which advances and monitors the {@code LeaderFences}.
 * {@code LeaderOnlyInterceptor} runs each call under that term's lease, or skips it if there is no term.
 *
 * <p>If {@code ElectionMethods} finds that all of an election's schedules are disabled, the instance does not campaign,
 * and {@code OnDemandLeadership} acquires the lock only for direct calls.
 */
@NullMarked
package io.reactivelock.spring.internal.leader;

import org.jspecify.annotations.NullMarked;
