/**
 * The long run with real faults. Workers do fenced read-modify-writes on real servers while servers, networks, clocks
 * and the workers themselves fail. A checker then judges the workers' histories.
 *
 * <p>{@link io.reactivelock.chaos.Chaos} is the command and the parent process. {@link io.reactivelock.chaos.fault}
 * injects the faults.
 */
@NullMarked
package io.reactivelock.chaos;

import org.jspecify.annotations.NullMarked;
