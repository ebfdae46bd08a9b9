/** Tests of the code blocks in the pages and in the published Javadoc. */
@NullMarked
package io.reactivelock.pages;

import org.jspecify.annotations.NullMarked;
