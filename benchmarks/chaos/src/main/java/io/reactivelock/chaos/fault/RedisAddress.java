package io.reactivelock.chaos.fault;

import io.lettuce.core.internal.HostAndPort;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.DnsResolvers;
import io.lettuce.core.resource.MappingSocketAddressResolver;
import java.util.Map;

/**
 * The address of the lock store. Sentinel and Cluster announce the servers' own addresses, so the client must map them
 * to the proxies. The record has only plain values, so that it can be sent to another process.
 *
 * @param topology the lock store and its arrangement
 * @param uri Lettuce's URI of the server, the sentinels or a Cluster node, or the members of etcd or ZooKeeper
 * @param proxies the port of the proxy for the port of each server
 */
public record RedisAddress(ChaosTopology topology, String uri, Map<Integer, Integer> proxies) {
    public RedisAddress {
        proxies = Map.copyOf(proxies);
    }

    /**
     * Creates resources with which a Lettuce client connects to the proxies instead of the servers.
     *
     * @return resources that the caller must shut down
     */
    public ClientResources resources() {
        return ClientResources.builder()
                .socketAddressResolver(MappingSocketAddressResolver.create(DnsResolvers.UNRESOLVED, this::throughProxy))
                .build();
    }

    private HostAndPort throughProxy(HostAndPort server) {
        Integer proxy = proxies.get(server.getPort());
        return proxy == null ? server : HostAndPort.of(server.getHostText(), proxy);
    }
}
