package io.reactivelock.internal;

import reactor.blockhound.BlockHound;
import reactor.blockhound.integration.BlockHoundIntegration;

/**
 * Tells BlockHound about two calls that only seem to block: the read of the random device for a holder, and the short
 * locks with which a thread pool queues a task or changes its size. It also allows the warning about timeouts, which
 * an ordinary program can reach. BlockHound loads this class as a service.
 */
public final class ClientBlockHoundIntegration implements BlockHoundIntegration {
    @Override
    public void applyTo(BlockHound.Builder builder) {
        builder.allowBlockingCallsInside(HolderSource.class.getName(), "draw")
                .allowBlockingCallsInside(ElasticThreads.class.getName(), "execute")
                .allowBlockingCallsInside(ElasticThreads.class.getName(), "checkProgress")
                .allowBlockingCallsInside(TimeoutWarnings.class.getName(), "log");
    }
}
