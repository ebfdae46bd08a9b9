package io.reactivelock.command.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.mongodb.ConnectionString;
import com.mongodb.reactivestreams.client.MongoClient;
import com.mongodb.reactivestreams.client.MongoClients;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.etcd.EtcdLockBackend;
import io.reactivelock.etcd.internal.EtcdChannels;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.kubernetes.KubernetesLockBackend;
import io.reactivelock.mongodb.MongoLockBackend;
import io.reactivelock.mongodb.internal.MongoDefaults;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.zookeeper.ZooKeeperLockBackend;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import javax.net.ssl.SSLContext;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.client.StaticHostProvider;
import org.apache.zookeeper.client.ZKClientConfig;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Opens backends and guards by address. Each driver has its own class, so that the JVM loads no other driver. An
 * address that a driver cannot honour throws {@link IllegalArgumentException}.
 */
public final class Drivers {
    private Drivers() {}

    public static OpenStore<LockBackend> backend(Address address, @Nullable String prefix) {
        if (prefix != null && !address.kind().isRedis() && address.kind() != StoreKind.ETCD) {
            throw CommandFailure.usage("only Redis and etcd have a key prefix, but the store is " + address);
        }
        return switch (address.kind()) {
            case REDIS, SENTINEL, CLUSTER -> RedisDriver.backend(address, prefix);
            case POSTGRESQL, MYSQL, MARIADB -> SqlDriver.backend(address);
            case ETCD -> EtcdDriver.backend(address, prefix);
            case ZOOKEEPER -> ZooKeeperDriver.backend(address);
            case KUBERNETES -> KubernetesDriver.backend(address);
            case MONGODB -> MongoDriver.backend(address);
        };
    }

    public static OpenStore<FencingGuard> guard(Address address) {
        if (!address.kind().isRedis() && !address.kind().isSql()) {
            throw CommandFailure.usage(
                    "the fence must be postgresql://, mysql://, mariadb://, redis://, redis-sentinel://"
                            + " or redis-cluster://, but was " + address.scheme() + "://");
        }
        return address.kind().isRedis() ? RedisDriver.guard(address) : SqlDriver.guard(address);
    }

    private static final class EtcdDriver {
        static OpenStore<LockBackend> backend(Address address, @Nullable String prefix) {
            if (!address.database().isEmpty()) {
                throw new IllegalArgumentException("an etcd URL has no path; set a key prefix with --prefix");
            }
            if (address.hostList().contains("_")) {
                throw new IllegalArgumentException("gRPC takes no _ in a host name; use an alias or an IP address");
            }
            List<ManagedChannel> channels = address.tls().isOn() ? secureChannels(address) : List.of();
            EtcdLockBackend backend = channels.isEmpty()
                    ? EtcdLockBackend.create(address.hosts().stream()
                            .map(host -> "http://" + host)
                            .toArray(String[]::new))
                    : EtcdLockBackend.create(channels);
            if (!address.user().isEmpty()) {
                backend = backend.credentials(address.user(), address.password());
            }
            return OpenStore.withoutSchema(
                    prefix == null ? backend : backend.keyPrefix(prefix),
                    Mono.fromRunnable(() -> channels.forEach(ManagedChannel::shutdown)));
        }

        private static List<ManagedChannel> secureChannels(Address address) {
            Certificates certificates = Certificates.of(address.tls());
            TlsChannelCredentials.Builder tls = TlsChannelCredentials.newBuilder();
            tls.trustManager(certificates.trust());
            if (certificates.keys() != null) {
                tls.keyManager(certificates.keys());
            }
            return address.hosts().stream()
                    .map(host -> EtcdChannels.open(host.name(), host.port(), tls.build()))
                    .toList();
        }
    }

    private static final class ZooKeeperDriver {
        static OpenStore<LockBackend> backend(Address address) {
            if (!address.user().isEmpty() || !address.password().isEmpty()) {
                throw new IllegalArgumentException(
                        "a ZooKeeper URL takes no login; configure SASL with RLOCK_JAVA_OPTIONS");
            }
            String servers = address.hostList() + (address.database().isEmpty() ? "" : "/" + address.database());
            if (!address.tls().isOn()) {
                return OpenStore.withoutSchema(ZooKeeperLockBackend.create(servers), Mono.empty());
            }
            ZKClientConfig config = secure(address.tls());
            List<InetSocketAddress> members = new ConnectStringParser(servers).getServerAddresses();
            return OpenStore.withoutSchema(
                    ZooKeeperLockBackend.create((timeout, watcher) -> new ZooKeeper(
                            servers,
                            timeout,
                            watcher,
                            false,
                            new StaticHostProvider(members, ZooKeeperDriver::resolve),
                            config)),
                    Mono.empty());
        }

        /** Keeps the host as written. For an IP address, the client would verify the name of a reverse look-up. */
        private static InetAddress[] resolve(String host) throws UnknownHostException {
            InetAddress[] found = InetAddress.getAllByName(host);
            for (int i = 0; i < found.length; i++) {
                found[i] = InetAddress.getByAddress(host, found[i].getAddress());
            }
            return found;
        }

        /** ZooKeeper's client takes files in place of managers. */
        private static ZKClientConfig secure(Tls tls) {
            if (tls.key() != null && !tls.key().equals(tls.cert())) {
                throw new IllegalArgumentException("ZooKeeper takes no sslkey; put the key into the file of sslcert");
            }
            // The client would only log a bad file, at each attempt to connect.
            var _ = Certificates.of(tls);
            ZKClientConfig config = new ZKClientConfig();
            config.setProperty(ZKClientConfig.SECURE_CLIENT, "true");
            config.setProperty(
                    ZKClientConfig.ZOOKEEPER_CLIENT_CNXN_SOCKET, "org.apache.zookeeper.ClientCnxnSocketNetty");
            config.setProperty("zookeeper.ssl.hostnameVerification", "true");
            if (tls.ca() != null) {
                config.setProperty("zookeeper.ssl.trustStore.location", tls.ca());
                config.setProperty("zookeeper.ssl.trustStore.type", "PEM");
            }
            if (tls.cert() != null) {
                config.setProperty("zookeeper.ssl.keyStore.location", tls.cert());
                config.setProperty("zookeeper.ssl.keyStore.type", "PEM");
            }
            if (tls.keyPassword() != null) {
                config.setProperty("zookeeper.ssl.keyStore.password", tls.keyPassword());
            }
            return config;
        }
    }

    private static final class KubernetesDriver {
        private static final String IN_CLUSTER = "in-cluster";

        static OpenStore<LockBackend> backend(Address address) {
            if (!address.user().isEmpty() || !address.password().isEmpty()) {
                throw new IllegalArgumentException("a Kubernetes URL takes no login; set tokenFile or sslcert");
            }
            Tls tls = address.tls();
            boolean inPod = address.host().name().equals(IN_CLUSTER);
            String account = address.parameters().get("serviceAccount");
            String tokenFile = address.parameters().get("tokenFile");
            if (inPod && (address.host().hasPort() || !tls.isOn())) {
                throw new IllegalArgumentException(IN_CLUSTER + " takes no port, and always uses TLS");
            }
            if (!inPod && account != null) {
                throw new IllegalArgumentException("serviceAccount needs the host " + IN_CLUSTER);
            }
            KubernetesLockBackend.Builder builder = KubernetesLockBackend.builder()
                    .trustRecordAge(takeTrustRecordAge(new HashMap<>(address.parameters())));
            if (!inPod) {
                builder.url((tls.isOn() ? "https://" : "http://") + address.host());
            }
            if (account != null) {
                builder.pod(System.getenv(), Path.of(account));
            }
            if (!address.database().isEmpty()) {
                builder.namespace(address.database());
            }
            if (tokenFile != null) {
                builder.tokenFile(Path.of(tokenFile));
            }
            if (tls.ca() != null || tls.cert() != null) {
                builder.sslContext(Certificates.of(tls).context());
            }
            return OpenStore.withoutSchema(builder.build(), Mono.empty());
        }
    }

    private static boolean takeTrustRecordAge(Map<String, String> parameters) {
        return Tls.takeFlag(parameters, "trustRecordAge").orElse(true);
    }

    private static final class MongoDriver {
        static OpenStore<LockBackend> backend(Address address) {
            Tls tls = address.tls();
            StringJoiner query = new StringJoiner("&", "?", "").add("tls=" + tls.isOn());
            Map<String, String> parameters = new HashMap<>(address.parameters());
            boolean trustRecordAge = takeTrustRecordAge(parameters);
            parameters.forEach((name, value) -> query.add(name + "=" + encode(value)));
            String login =
                    encode(address.user()) + (address.password().isEmpty() ? "" : ":") + encode(address.password());
            String url = address.scheme() + "://" + (login.isEmpty() ? "" : login + "@") + address.hostList() + "/"
                    + encode(address.database()) + query;
            if (!tls.isOn()) {
                return OpenStore.withoutSchema(
                        MongoLockBackend.create(url).trustRecordAge(trustRecordAge), Mono.empty());
            }
            SSLContext context = Certificates.of(tls).context();
            ConnectionString parsed = new ConnectionString(url);
            // A connection string cannot name certificates, so the backend gets a client.
            MongoClient client = MongoClients.create(MongoDefaults.settings(parsed)
                    .applyToSslSettings(ssl -> ssl.context(context).invalidHostNameAllowed(!tls.checksHost()))
                    .build());
            return OpenStore.withoutSchema(
                    MongoLockBackend.create(MongoDefaults.locks(client, parsed)).trustRecordAge(trustRecordAge),
                    MongoDefaults.close(client));
        }

        private static String encode(String text) {
            return URLEncoder.encode(text, UTF_8).replace("+", "%20");
        }
    }
}
