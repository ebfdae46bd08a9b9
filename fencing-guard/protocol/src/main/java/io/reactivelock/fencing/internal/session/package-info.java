/**
 * The driver-independent view of one connection: its statements and replies, its pending calls, and the proxies that a
 * user's code receives. No class here knows a fence or a token. This package is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.fencing.internal.session;

import org.jspecify.annotations.NullMarked;
