/**
 * Detects half-open connections, on which a user's statement would hang because it has no timeout. Read the table in
 * {@code DeadConnectionDetector} first. This package is not API: it changes without notice.
 *
 * <ol>
 *   <li>{@code PendingCalls} tracks the calls that wait on one {@code PhysicalConnection}.
 *   <li>{@code DeadConnectionDetector} samples them once a second. A {@code Silence} keeps the evidence while they make
 *       no progress.
 *   <li>{@code LostPackets} asks the operating system whether the peer acknowledges packets. Only this proves a
 *       connection dead.
 *   <li>{@code SessionActivityProbe} opens a {@code Probe}, over which the dialect's {@code SessionInspector} queries
 *       whether the session is active. This can only extend the wait.
 *   <li>On proof, or at the {@code silenceLimit}, {@code PendingCalls.giveUp} resets the connection, unless a call has
 *       ended meanwhile.
 *   <li>{@code IdleConnectionValidator} validates the pool's idle connections, which may be dead too.
 * </ol>
 *
 * <p>{@code DeadConnectionDetectorTest} is the place for a first test. It runs in virtual time, and needs only a JDK.
 */
@NullMarked
package io.reactivelock.fencing.internal.liveness;

import org.jspecify.annotations.NullMarked;
