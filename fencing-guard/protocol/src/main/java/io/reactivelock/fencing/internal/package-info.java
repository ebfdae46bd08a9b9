/**
 * The protocol of the SQL guards. A {@code Dialect} knows one database, a {@code SqlSession} knows one client library,
 * and neither knows the other. Read {@code CallRunner} first. This package is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.fencing.internal;

import org.jspecify.annotations.NullMarked;
