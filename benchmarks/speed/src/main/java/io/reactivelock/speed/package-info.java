/**
 * Benchmarks that compare Reactive Lock with other lock libraries. {@link io.reactivelock.speed.SpeedRun} runs
 * the scenarios of the package {@code sale}. JMH runs {@code LockedTransaction} in that package, and the benchmarks in
 * {@code freecycle}, {@code hotkey} and {@code fenced}.
 */
@NullMarked
package io.reactivelock.speed;

import org.jspecify.annotations.NullMarked;
