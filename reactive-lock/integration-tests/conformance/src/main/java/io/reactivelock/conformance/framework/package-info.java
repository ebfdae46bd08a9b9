/** The scenarios that need a whole application, for the annotations of Spring and Quarkus. */
@NullMarked
package io.reactivelock.conformance.framework;

import org.jspecify.annotations.NullMarked;
