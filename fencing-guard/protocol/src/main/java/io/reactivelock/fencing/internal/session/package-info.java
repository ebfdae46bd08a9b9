/**
 * One connection of any driver: its statements and replies, the calls that are pending on it, and the stand-ins that a
 * user's work gets. No class here knows a fence or a token. This package is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.fencing.internal.session;

import org.jspecify.annotations.NullMarked;
