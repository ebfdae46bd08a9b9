/** Connection handling that the SQL backends and guards share. This package is not API: it changes without notice. */
@NullMarked
package io.reactivelock.sql.internal;

import org.jspecify.annotations.NullMarked;
