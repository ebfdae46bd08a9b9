package io.reactivelock.testservers;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Two MariaDB nodes of one Galera cluster on loopback ports. Both take writes. Needs MariaDB's executable, and the
 * library of the package {@code galera-4} in the same installation.
 *
 * <p>Do not kill or restart a node: the other has no majority alone, and refuses statements.
 *
 * <p>Does not need JUnit. Thread-safe.
 */
public final class GaleraCluster implements AutoCloseable {
    /** Copies the first node's files to the second. MariaDB's own scripts need rsync or socat, and another port. */
    private static final String TRANSFER = """
            #!/bin/sh
            set -e
            while [ $# -gt 0 ]; do
              case $1 in --role) role=$2 ;; --address) target=$2 ;; --datadir) cd "$2" ;; --version) exit ;; esac
              shift
            done
            # ends with an error when the directory of a closed node is gone
            await() { until [ -s "$1" ]; do [ -e ../pid ] || exit 1; sleep 0.05; done; }
            if [ "$role" = joiner ]; then
              echo "ready $PWD"
              await copied
              cat copied
            else
              echo 'flush tables'
              await tables_flushed
              cp -R mysql ib* aria_log* $(find . -name 'undo0*') "$target"
              state=$(cat tables_flushed)
              mv tables_flushed "$target/copied"
              echo continue
              echo "done $state"
            fi
            """;

    private final List<MySqlServer> nodes;

    private GaleraCluster(List<MySqlServer> nodes) {
        this.nodes = nodes;
    }

    /** {@return the reason why no cluster can start, or empty if one can} */
    public static Optional<String> missing() {
        return MySqlFlavour.MARIADB
                .missingExecutable()
                .or(() -> library().isPresent()
                        ? Optional.empty()
                        : Optional.of("libgalera_smm.so is not in MariaDB's installation; install galera-4"));
    }

    private static Optional<Path> library() {
        Path base = MySqlInstallation.of(MySqlFlavour.MARIADB).base();
        return Stream.of("lib/galera", "lib64/galera", "lib64/galera-4", "lib")
                .map(folder -> base.resolve(folder).resolve("libgalera_smm.so"))
                .filter(Files::exists)
                .findFirst();
    }

    /**
     * Starts a cluster, and waits until both nodes take writes.
     *
     * @param options additional command-line options for each node
     * @return the cluster; it stops when it is closed or the JVM exits
     * @throws IllegalStateException if MariaDB or Galera is missing
     */
    public static GaleraCluster start(String... options) {
        missing().ifPresent(reason -> {
            throw new IllegalStateException(reason);
        });
        int groupPort = Ports.free();
        MySqlServer first = node("gcomm://", groupPort, options);
        try {
            return new GaleraCluster(List.of(first, node("gcomm://127.0.0.1:" + groupPort, Ports.free(), options)));
        } catch (RuntimeException e) {
            first.close();
            throw e;
        }
    }

    private static MySqlServer node(String cluster, int groupPort, String... options) {
        List<String> all = new ArrayList<>(List.of(
                "--binlog-format=ROW",
                "--innodb-autoinc-lock-mode=2",
                "--wsrep-on=ON",
                "--wsrep-provider=" + library().orElseThrow(),
                "--wsrep-cluster-address=" + cluster,
                "--wsrep-node-address=127.0.0.1",
                "--wsrep-sst-method=copy",
                // the long timeouts keep a slow node in the cluster
                "--wsrep-provider-options=gmcast.listen_addr=tcp://127.0.0.1:" + groupPort
                        + ";ist.recv_addr=127.0.0.1:" + Ports.free() + ";base_host=127.0.0.1;gcache.size=16M"
                        + ";gmcast.peer_timeout=PT30S;evs.suspect_timeout=PT30S;evs.inactive_timeout=PT60S"));
        all.addAll(List.of(options));
        return MySqlServer.start(MySqlFlavour.MARIADB, all, Map.of("wsrep_sst_copy", TRANSFER));
    }

    /** {@return the two nodes} */
    public List<MySqlServer> nodes() {
        return nodes;
    }

    /** {@return a new database with its own user, as each node offers it, in the order of {@link #nodes()}} */
    public List<MySqlDatabase> newDatabase() {
        MySqlDatabase database = nodes.get(0).newDatabase();
        awaitReplication();
        return nodes.stream().map(node -> database.at(node.host(), node.port())).toList();
    }

    /** Waits until each node has applied all commits that the other node made before this call. */
    public void awaitReplication() {
        nodes.forEach(node -> node.root().execute("SET wsrep_sync_wait = 1", "SELECT COUNT(*) FROM wsrep_cluster"));
    }

    /** Stops both nodes, and deletes their data. Idempotent. */
    @Override
    public void close() {
        nodes.forEach(MySqlServer::close);
    }
}
