/** Access to the members that other libraries do not publish. This package is not API. */
@NullMarked
package io.reactivelock.shared.internal.reflection;

import org.jspecify.annotations.NullMarked;
