/** Problem details for WebFlux and Spring MVC, and MDC entries for work under a lock. */
@NullMarked
package io.reactivelock.spring.web;

import org.jspecify.annotations.NullMarked;
