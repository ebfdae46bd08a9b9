/** The parts of the recipes that the Spring integration shares. This package is not API: it changes without notice. */
@NullMarked
package io.reactivelock.recipes.internal;

import org.jspecify.annotations.NullMarked;
