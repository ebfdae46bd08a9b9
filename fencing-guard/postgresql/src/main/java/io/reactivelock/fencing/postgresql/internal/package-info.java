/** The lexical rules that the guard's readers of SQL share. This package is not API: it changes without notice. */
@NullMarked
package io.reactivelock.fencing.postgresql.internal;

import org.jspecify.annotations.NullMarked;
