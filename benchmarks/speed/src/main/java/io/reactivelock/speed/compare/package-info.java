/** The workloads that {@code benchmarks/speed/compare} runs on two versions of the library. */
@NullMarked
package io.reactivelock.speed.compare;

import org.jspecify.annotations.NullMarked;
