/** The sessions of JPA and MyBatis that outlive a transaction, and so could carry old reads into a lock. */
@NullMarked
package io.reactivelock.spring.internal.orm;

import org.jspecify.annotations.NullMarked;
