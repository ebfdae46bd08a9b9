package io.reactivelock.network;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The hosts of a run, with their servers and clients. */
record Lab(Network network, Postgres postgres, LockServers locks, List<Client> clients) {

    static Lab start(Plan plan, Path home) throws IOException {
        Network network = new Network(plan.logs());
        Postgres postgres = new Postgres(network, home);
        LockServers locks = new LockServers(network, home, plan.redis(), plan.etcd());
        Ledger.createTables(postgres);
        Addresses addresses = new Addresses(locks.sentinelUri(), locks.etcdEndpoints(), plan.lease());
        List<Client> clients = Stream.of("a", "b")
                .map(name -> Client.start(network.add(name), addresses, plan.classPath(), home))
                .toList();
        return new Lab(network, postgres, locks, clients);
    }
}
