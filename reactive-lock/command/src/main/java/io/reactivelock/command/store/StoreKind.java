package io.reactivelock.command.store;

import static io.reactivelock.command.store.Tls.Mode.ALLOW;
import static io.reactivelock.command.store.Tls.Mode.DISABLE;
import static io.reactivelock.command.store.Tls.Mode.PREFER;
import static io.reactivelock.command.store.Tls.Mode.REQUIRE;
import static io.reactivelock.command.store.Tls.Mode.TUNNEL;
import static io.reactivelock.command.store.Tls.Mode.VERIFY_CA;
import static io.reactivelock.command.store.Tls.Mode.VERIFY_FULL;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The kinds of stores, with the schemes and the parameters of their addresses. {@link Tls} has the shared ones. */
public enum StoreKind {
    REDIS(6379, "redis valkey", "rediss valkeys", Names.REDIS),
    SENTINEL(
            26379,
            "redis-sentinel valkey-sentinel",
            "rediss-sentinel valkeys-sentinel",
            Names.REDIS + " sentinelMasterId"),
    CLUSTER(6379, "redis-cluster valkey-cluster", "rediss-cluster valkeys-cluster", Names.REDIS),
    POSTGRESQL(
            5432,
            "postgresql postgres postgresql:failover postgres:failover",
            "",
            Names.SQL + " applicationName autodetectExtensions channelBinding compatibilityMode currentSchema"
                    + " errorResponseLogLevel fetchSize forceBinary hostRecheckTime loadBalanceHosts lockWaitTimeout"
                    + " maxMessageSize noticeLogLevel options preferAttachedBuffers preparedStatementCacheQueries"
                    + " schema socket sslHostnameVerifier sslNegotiation sslSni statementTimeout targetServerType"
                    + " targetSessionAttrs tcpNoDelay timeZone"),
    MYSQL(
            3306,
            "mysql",
            "",
            Names.SQL + " allowLoadLocalInfileInPath autodetectExtensions compressionAlgorithms connectionTimeZone"
                    + " createDatabaseIfNotExist forceConnectionTimeZoneToSession localInfileBufferSize"
                    + " lockWaitTimeout prepareCacheSize preserveInstants queryCacheSize serverRSAPublicKeyFile"
                    + " serverZoneId sessionVariables sslHostnameVerifier statementTimeout tcpNoDelay tinyInt1isBit"
                    + " tlsVersion unixSocket useServerPrepareStatement zeroDate zstdCompressionLevel"),
    MARIADB(
            3306,
            "mariadb",
            "",
            Names.SQL + " allowMultiQueries allowPipelining allowPublicKeyRetrieval autocommit cachingRsaPublicKey"
                    + " collation connectionAttributes fallbackToSystemKeyStore fallbackToSystemTrustStore haMode"
                    + " isolationLevel maxAllowedPacket pamOtherPwd permitRedirect prepareCacheSize restrictedAuth"
                    + " rsaPublicKey sessionVariables skipPostCommands socket sslTunnelDisableHostVerification"
                    + " tcpAbortiveClose timezone tinyInt1isBit tlsProtocol transactionReplay useServerPrepStmts"),
    ETCD(2379, "etcd http", "etcds https", "user password"),
    ZOOKEEPER(2181, "zookeeper", "", ""),
    KUBERNETES(443, "kubernetes", "", "tokenFile serviceAccount trustRecordAge"),
    MONGODB(
            27017,
            "mongodb mongodb+srv",
            "",
            "appName authMechanism authMechanismProperties authSource compressors connectTimeoutMS directConnection"
                    + " gssapiServiceName heartbeatFrequencyMS journal loadBalanced localThresholdMS maxConnecting"
                    + " maxIdleTimeMS maxLifeTimeMS maxPoolSize maxStalenessSeconds minPoolSize proxyHost"
                    + " proxyPassword proxyPort proxyUsername readConcernLevel readPreference readPreferenceTags"
                    + " replicaSet retryReads retryWrites safe serverMonitoringMode serverSelectionTimeoutMS"
                    + " socketTimeoutMS srvMaxHosts srvServiceName timeoutMS uuidRepresentation w waitQueueTimeoutMS"
                    + " wtimeoutMS zlibCompressionLevel trustRecordAge");

    private static final class Names {
        static final String REDIS = "user password database timeout clientName libraryName libraryVersion";
        static final String SQL = "user password database connectTimeout tcpKeepAlive";
    }

    final int defaultPort;
    private final String plainSchemes;
    private final String secureSchemes;
    private final String parameters;

    StoreKind(int defaultPort, String plainSchemes, String secureSchemes, String parameters) {
        this.defaultPort = defaultPort;
        this.plainSchemes = plainSchemes;
        this.secureSchemes = secureSchemes;
        this.parameters = parameters;
    }

    static Optional<StoreKind> of(String scheme) {
        return Arrays.stream(values())
                .filter(kind -> words(kind.plainSchemes).contains(scheme) || kind.isSecure(scheme))
                .findFirst();
    }

    boolean isSecure(String scheme) {
        return words(secureSchemes).contains(scheme);
    }

    /** Returns the parameters apart from those of {@link Tls}, as the driver spells them. */
    public List<String> parameters() {
        return words(parameters);
    }

    /** Returns the modes that the driver can honour. The first is the default. */
    public List<Tls.Mode> tlsModes() {
        return switch (this) {
            case POSTGRESQL -> List.of(PREFER, DISABLE, ALLOW, REQUIRE, VERIFY_CA, VERIFY_FULL, TUNNEL);
            case MYSQL -> List.of(PREFER, DISABLE, REQUIRE, VERIFY_CA, VERIFY_FULL, TUNNEL);
            case MARIADB -> List.of(DISABLE, REQUIRE, VERIFY_CA, VERIFY_FULL, TUNNEL);
            case REDIS, SENTINEL, CLUSTER, ETCD, MONGODB -> List.of(DISABLE, REQUIRE, VERIFY_CA, VERIFY_FULL);
            case ZOOKEEPER -> List.of(DISABLE, VERIFY_FULL);
            case KUBERNETES -> List.of(VERIFY_FULL, DISABLE);
        };
    }

    boolean isRedis() {
        return this == REDIS || this == SENTINEL || this == CLUSTER;
    }

    public boolean isSql() {
        return this == POSTGRESQL || this == MYSQL || this == MARIADB;
    }

    private static List<String> words(String text) {
        return text.isEmpty() ? List.of() : List.of(text.split(" ", -1));
    }
}
