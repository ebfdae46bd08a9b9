package io.reactivelock.chaos.fault;

import java.util.List;
import java.util.Map;

/** Servers that agree on each change before a client learns of it, each behind a proxy. */
interface ConsensusServers extends AutoCloseable {
    /** Returns the addresses of the proxies, in the format of the store's client. */
    String uri();

    String description();

    List<Fault> faults();

    /** Returns the kinds of faults that cannot be injected into these servers, and why. */
    Map<String, String> impossible();

    LockLog log();

    @Override
    void close();
}
