/**
 * Driver features and workarounds for which JDBC and R2DBC have no method. This package is not API: it changes without
 * notice.
 *
 * <p>Callers use the static methods of {@code PooledConnections} and of the {@code *Drivers} classes. Each driver has
 * one {@code *Internals} class with all reflection on it. If a wrapper or another version hides a member, the matching
 * constant of {@code DriverParts} warns once, and the caller continues without the feature.
 *
 * <p>{@code LibraryInternalsTest} looks up each member in the oldest and newest supported version of its driver. The
 * comment on a workaround names the version that this project tests; other versions may be affected too.
 */
@NullMarked
package io.reactivelock.sql.internal.drivers;

import org.jspecify.annotations.NullMarked;
