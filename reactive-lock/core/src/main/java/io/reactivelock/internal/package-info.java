/**
 * The engine of {@link io.reactivelock.LockClient}. It is no API, and changes without notice. Start reading at
 * {@code NamedLock}. Marks such as (A3) refer to the rules in {@code docs/spec.md}.
 */
@NullMarked
package io.reactivelock.internal;

import org.jspecify.annotations.NullMarked;
