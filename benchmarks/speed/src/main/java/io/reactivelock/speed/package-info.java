/**
 * Benchmarks that compare Reactive Lock with other lock libraries. {@link io.reactivelock.speed.SpeedRun} is the entry
 * point. Each benchmark, called a scenario, has its own package.
 */
@NullMarked
package io.reactivelock.speed;

import org.jspecify.annotations.NullMarked;
