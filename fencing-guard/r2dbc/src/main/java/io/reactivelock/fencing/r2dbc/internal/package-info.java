/** The protocol's driver for R2DBC. This package is not API: it changes without notice. */
@NullMarked
package io.reactivelock.fencing.r2dbc.internal;

import org.jspecify.annotations.NullMarked;
