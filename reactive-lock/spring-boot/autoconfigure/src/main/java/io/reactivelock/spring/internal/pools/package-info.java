/** The fences on the application's pools, for JDBC and R2DBC. This package uses no other one of this module. */
@NullMarked
package io.reactivelock.spring.internal.pools;

import org.jspecify.annotations.NullMarked;
