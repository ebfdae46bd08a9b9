package io.reactivelock.testkit;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Contract tests for permits whose queue passes over all waiters of a client that has missed a hand-off, in addition to
 * the {@link PermitsContract}.
 */
public interface PermitHandOffContract extends PermitsContract {
    @Override
    @Test
    @DisplayName("I8: a dead client delays the queue by one claim time, not by one per waiter")
    default void passesOverADeadClient() {
        PermitsContract.super.passesOverADeadClient();
    }

    @Override
    @Test
    @DisplayName("I8: a silent client with open connections also delays the queue by only one claim time")
    default void passesOverASilentClient() {
        PermitsContract.super.passesOverASilentClient();
    }

    @Override
    @Test
    @DisplayName("I8: a live client that missed a hand-off is told to enqueue its other waiters again")
    default void tellsAClientThatWasPassedOver() {
        PermitsContract.super.tellsAClientThatWasPassedOver();
    }
}
