package io.reactivelock.consumers;

import io.reactivelock.testservers.EtcdServer;
import io.reactivelock.testservers.HazelcastCluster;
import io.reactivelock.testservers.KubernetesServer;
import io.reactivelock.testservers.MongoServer;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.Assumptions;

/**
 * The addresses that programs ask for, each by an environment variable. A server starts when the first program needs
 * it.
 */
@SuppressWarnings("ImmutableEnumChecker") // the suppliers have no state
enum Servers {
    REDIS(Optional::empty, () -> RedisServer.shared().uri()),
    POSTGRESQL(Optional::empty, Servers::newPostgresDatabase),
    MYSQL(
            MySqlFlavour.byDefault()::missing,
            () -> MySqlServer.shared().newDatabase().r2dbcMariadbUrl()),
    ETCD(EtcdServer::missing, () -> EtcdServer.shared().uri()),
    ZOOKEEPER(Optional::empty, () -> ZooKeeperEnsemble.shared().connectString()),
    KUBERNETES(KubernetesServer::missing, () -> KubernetesServer.shared().url()),
    KUBERNETES_CA(
            KubernetesServer::missing, () -> KubernetesServer.shared().caFile().toString()),
    KUBERNETES_TOKEN(
            KubernetesServer::missing,
            () -> KubernetesServer.shared().tokenFile().toString()),
    KUBERNETES_NAMESPACE(
            KubernetesServer::missing, () -> KubernetesServer.shared().newNamespace()),
    MONGODB(Optional::empty, () -> MongoServer.shared().connectionString()),
    HAZELCAST(Optional::empty, () -> HazelcastCluster.shared().addresses().get(0)),
    HAZELCAST_NAME(Optional::empty, () -> HazelcastCluster.shared().name()),
    /** Each version of the program creates the same table. */
    DYNAMODB(OptionalServer.DYNAMODB::missing, OptionalServer.DYNAMODB::unusedAddress),
    AZURE(OptionalServer.AZURITE::missing, OptionalServer.AZURITE::address);

    private final Supplier<Optional<String>> missing;
    private final Supplier<String> address;

    Servers(Supplier<Optional<String>> missing, Supplier<String> address) {
        this.missing = missing;
        this.address = address;
    }

    /** A program creates its tables, and runs both on the class path and on the module path. */
    private static String newPostgresDatabase() {
        PostgresServer server = PostgresServer.shared();
        String name = "program_" + UUID.randomUUID().toString().replace("-", "");
        String url = "jdbc:postgresql://" + server.host() + ":" + server.port() + "/" + server.database();
        try (Connection admin = DriverManager.getConnection(url, server.username(), server.password());
                Statement statement = admin.createStatement()) {
            statement.execute("CREATE DATABASE " + name);
        } catch (SQLException e) {
            throw new IllegalStateException("could not create the database " + name, e);
        }
        return server.r2dbcUrl().replaceFirst("/[^/?]*(?=\\?|$)", "/" + name);
    }

    /** Returns the variables that a program reads. Skips its test and reports the reason if a server is missing. */
    static Map<String, String> of(String program) {
        Map<String, String> environment = new HashMap<>();
        for (Servers server : values()) {
            if (program.contains("getenv(\"" + server + "\")")) {
                server.missing.get().ifPresent(Assumptions::abort);
                environment.put(server.name(), server.address.get());
            }
        }
        return environment;
    }
}
