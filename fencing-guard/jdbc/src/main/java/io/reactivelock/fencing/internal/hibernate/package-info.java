/**
 * What the Spring and Quarkus integrations need to know about Hibernate. Only they load this package, and only if the
 * application has Hibernate. It is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.fencing.internal.hibernate;

import org.jspecify.annotations.NullMarked;
