/** The connection settings that the backend shares with {@code rlock}. This package is not API. */
@NullMarked
package io.reactivelock.etcd.internal;

import org.jspecify.annotations.NullMarked;
