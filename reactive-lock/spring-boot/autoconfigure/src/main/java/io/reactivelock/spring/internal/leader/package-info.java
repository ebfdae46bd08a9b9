/**
 * The advice and the elections behind {@code @LeaderOnly}.
 *
 * <p>{@code ElectionRegistry} detects the annotated methods, and starts one {@code LeaderCandidate} per election. A
 * candidate that wins the lock begins a {@code LeaderTerm}, which advances and monitors the {@code LeaderFences}.
 * {@code LeaderOnlyInterceptor} runs each call under that term's lease, or skips it if there is no term.
 *
 * <p>{@code ElectionMethods} warns if this instance campaigns for methods that it does not schedule.
 */
@NullMarked
package io.reactivelock.spring.internal.leader;

import org.jspecify.annotations.NullMarked;
