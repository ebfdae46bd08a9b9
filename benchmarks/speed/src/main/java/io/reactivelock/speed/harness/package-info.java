/** Shared benchmark infrastructure: run plans, the servers of a JMH trial, server statistics and results. */
@NullMarked
package io.reactivelock.speed.harness;

import org.jspecify.annotations.NullMarked;
