package io.reactivelock.chaos.fault;

import io.reactivelock.testservers.EtcdServer;
import io.reactivelock.testservers.MySqlFlavour;
import java.util.Optional;

/** The lock store of a run, and the arrangement of its servers. */
public enum ChaosTopology {
    /** One Redis. */
    STANDALONE,
    /** A Redis master and two replicas, watched by three sentinels. */
    SENTINEL,
    /** Three Redis masters, each with a replica. */
    CLUSTER,
    /** PostgreSQL has the locks, beside the data. */
    POSTGRES,
    /** Three members of etcd have the locks. */
    ETCD,
    /** Three members of ZooKeeper have the locks. */
    ZOOKEEPER,
    /** One MariaDB has the locks, the data and the fences. */
    MARIADB,
    /** One MySQL has the locks, the data and the fences. */
    MYSQL;

    /** Returns the kind of server with the data, or empty if it is PostgreSQL. */
    public Optional<MySqlFlavour> flavour() {
        return switch (this) {
            case MARIADB -> Optional.of(MySqlFlavour.MARIADB);
            case MYSQL -> Optional.of(MySqlFlavour.MYSQL);
            case STANDALONE, SENTINEL, CLUSTER, POSTGRES, ETCD, ZOOKEEPER -> Optional.empty();
        };
    }

    /** Returns why this machine cannot run the topology, or empty if it can. */
    public Optional<String> missing() {
        return this == ETCD ? EtcdServer.missingExecutable() : flavour().flatMap(MySqlFlavour::missingExecutable);
    }
}
