/**
 * A payment service that charges each order once, however often a client sends it. {@code PaymentApplication} and
 * {@code PaymentController} are the service. The other classes belong to {@code ./demo payments}.
 */
@NullMarked
package io.reactivelock.spring.payments;

import org.jspecify.annotations.NullMarked;
