/** The rules that the Spring and Quarkus integrations share. This package is not API. */
@NullMarked
package io.reactivelock.shared.internal.framework;

import org.jspecify.annotations.NullMarked;
