/**
 * The scenarios that every entry point must pass, each written once.
 *
 * <p>A scenario describes a locked call as a {@link io.reactivelock.conformance.Write} with a list of steps. A driver
 * translates it for one entry point: its {@link io.reactivelock.conformance.Subject} takes the locks, and its {@link
 * io.reactivelock.conformance.Session} runs the steps. Meanwhile the scenario plays the other holders and the faults
 * through the {@link io.reactivelock.conformance.Fixture}. A driver's test extends {@link
 * io.reactivelock.conformance.WriteContract}.
 *
 * <p>Each scenario proves a {@link io.reactivelock.conformance.Guarantee}. Where an entry point ends it in another way,
 * a {@link io.reactivelock.conformance.Difference} selects that result. Both enums are the source of {@code
 * docs/guarantees.md}.
 */
@NullMarked
package io.reactivelock.conformance;

import org.jspecify.annotations.NullMarked;
