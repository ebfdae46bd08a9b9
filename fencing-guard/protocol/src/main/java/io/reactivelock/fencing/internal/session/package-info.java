/**
 * The driver-independent view of one connection: its statements and replies, its pending calls, and the proxies that a
 * user's code receives. Each driver implements {@code SqlSession}, so read it first. An {@code Sql} is a statement with
 * its parameters, and {@code FenceErrors} has the exceptions that are the same on every database. No class here knows a
 * lease or a token. This package is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.fencing.internal.session;

import org.jspecify.annotations.NullMarked;
