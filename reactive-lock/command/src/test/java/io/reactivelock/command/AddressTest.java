package io.reactivelock.command;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.lettuce.core.RedisURI;
import io.lettuce.core.SslVerifyMode;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import io.r2dbc.spi.ConnectionFactoryOptions;
import io.r2dbc.spi.Option;
import io.reactivelock.command.store.Address;
import io.reactivelock.command.store.Certificates;
import io.reactivelock.command.store.Drivers;
import io.reactivelock.command.store.OpenStore;
import io.reactivelock.command.store.RedisDriver;
import io.reactivelock.command.store.SqlDriver;
import io.reactivelock.command.store.Tls;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.Ports;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.Signature;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.net.ssl.X509KeyManager;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PKCS8Generator;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.openssl.jcajce.JceOpenSSLPKCS8EncryptorBuilder;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No test of this class needs a server, and each address that reaches a driver has a loopback host. */
@DisplayName("The address of a store")
@Tag("full")
class AddressTest {
    private static Address parse(String url) {
        return Address.parse(url, "--store");
    }

    @ParameterizedTest
    @CsvSource({
        "kubernetes, '', true",
        "kubernetes, ?trustRecordAge=false, false",
        "mongodb, '', true",
        "mongodb, ?trustRecordAge=false, false",
        "mongodb, ?tls=true&trustRecordAge=off, false"
    })
    void passesOnWhetherToTrustTheAgeOfARecord(String scheme, String query, boolean expected) {
        OpenStore<LockBackend> store =
                Drivers.backend(parse(scheme + "://127.0.0.1:" + Ports.free() + "/shop" + query), null);
        store.value().close().then(store.close()).block(PATIENCE);

        assertThat(store.value()).hasFieldOrPropertyWithValue("backend.trustRecordAge", expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            redis://localhost                                            | disable
            rediss://localhost                                           | verify-full
            rediss://localhost?verifyPeer=NONE                           | require
            valkeys://localhost?ssl_cert_reqs=none                       | require
            redis-cluster://localhost?ssl=true                           | verify-full
            postgres://u@localhost                                       | prefer
            postgres://u@localhost?socket=/run/socket                    | disable
            postgres://u@localhost?sslmode=require&sslrootcert=ca        | verify-ca
            r2dbcs:postgresql://u@localhost                              | verify-full
            mysql://u@localhost/d                                        | prefer
            mysql://u@localhost/d?ssl=true                               | verify-full
            mysql://u@localhost/d?sslmode=verify-full                    | verify-full
            jdbc:mysql://u@localhost/d?useSSL=false                      | disable
            mariadb://u@localhost/d                                      | disable
            mariadb://u@localhost/d?ssl-mode=REQUIRED                    | require
            mariadb://u@localhost/d?ssl-ca=ca                            | verify-full
            etcds://localhost                                            | verify-full
            zookeeper://localhost?ssl=true                               | verify-full
            kubernetes://localhost/shop                                  | verify-full
            kubernetes://localhost/shop?sslmode=disable                  | disable
            mongodb+srv://localhost                                      | verify-full
            mongodb://localhost/?tls=true&tlsAllowInvalidHostnames=true  | verify-ca
            mongodb://localhost/?tls=true&tlsInsecure=true               | require
            """)
    @DisplayName("has one mode of TLS for the spellings of all clients")
    void readsTheTlsModeInEveryClientsSpelling(String url, String mode) {
        assertThat(parse(url).tls().mode()).hasToString(mode);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            redis://localhost?sslmod=require                      | the parameter sslmod is unknown
            etcd://localhost?timeout=1s                           | the parameter timeout is unknown
            zookeeper://localhost?x=1                             | the parameter x is unknown
            mongodb://localhost/?tlsCRLFile=f                     | the parameter tlsCRLFile is unknown
            mysql://u@localhost/d?requireSSL=true                 | the parameter requireSSL is unknown
            mysql://u@localhost/d?sslmode=strict                  | sslmode must be disable, prefer
            mysql://u@localhost/d?ssl=maybe                       | ssl must be true or false
            mysql://u@localhost/d?ssl                             | must be NAME=VALUE
            mysql://u@localhost/d?ssl=true&sslmode=prefer         | asks for TLS, but the mode is prefer
            mysql://u@localhost/d?ssl=false&sslmode=require       | different modes of TLS
            mysql://u@localhost/d?sslmode=require&ssl-mode=0      | ssl-mode contradicts
            mysql://u@localhost/d?sslmode=require&unixSocket=/s   | a socket has no TLS
            mysql://u@localhost:1,localhost:2/d                   | takes one host
            mariadb://u@localhost/d?sslmode=prefer                | but was prefer
            mariadb://u@localhost/d?sslrootcert=/no/such/file     | /no/such/file
            rediss://localhost?ssl=false                          | asks for TLS
            rediss://localhost?sslkey=k                           | need sslcert
            redis://localhost:1,localhost:2                       | use redis-cluster://
            redis://localhost:65536                               | from 1 to 65535
            redis://localhost/shop                                | must be a number
            redis://localhost?timeout=soon                        | must be a time
            redis://localhost#master                              | only a Sentinel's URL
            redis-sentinel://localhost                            | must name its master
            redis-cluster://localhost/1                           | only the database 0
            etcd://localhost/locks                                | --prefix
            postgres://u@localhost?options=-x                     | -c NAME=VALUE
            postgres://u@localhost?target_session_attrs=standby   | locks need the primary
            """)
    @DisplayName("is refused with the cause if a part cannot be honoured")
    void refusesAPartThatTheDriverCannotHonour(String url, String cause) {
        Call call = Call.main(Map.of("RLOCK_STORE", url), List.of("ls"));

        assertThat(call.code()).as(call.err()).isEqualTo(64);
        assertThat(call.err()).contains(cause).hasLineCount(1);
    }

    @Test
    @DisplayName("reaches Lettuce whole, also with a host name that java.net.URI rejects")
    void passesEveryPartToLettuce() {
        RedisURI uri = RedisDriver.uri(parse("REDIS://a+b^{c%40@redis_1:7000/3/?clientName=job;timeout=2s"));

        assertThat(List.of(uri.getHost(), uri.getPort(), uri.getDatabase(), uri.getClientName(), uri.getTimeout()))
                .isEqualTo(List.of("redis_1", 7000, 3, "job", Duration.ofSeconds(2)));
        assertThat(uri.getCredentialsProviderAsync()
                        .resolveCredentialsAsync()
                        .toCompletableFuture()
                        .join()
                        .getPassword())
                .isEqualTo("a+b^{c@".toCharArray());
    }

    @Test
    @DisplayName("gives its TLS to each sentinel")
    void passesTlsToEachSentinel() {
        RedisURI uri = RedisDriver.uri(parse("rediss-sentinel://localhost,[::1]:2#shop"));

        assertThat(uri.getSentinelMasterId()).isEqualTo("shop");
        assertThat(uri.getSentinels()).extracting(RedisURI::getPort).containsExactly(26379, 2);
        assertThat(List.of(uri, uri.getSentinels().get(0), uri.getSentinels().get(1)))
                .allMatch(each -> each.isSsl() && each.getVerifyMode() == SslVerifyMode.FULL);
    }

    @Test
    @DisplayName("reaches an R2DBC driver in that driver's names and units")
    void translatesNamesAndUnitsForR2dbcDrivers() {
        ConnectionFactoryOptions options = SqlDriver.options(parse("r2dbc:pool:postgresql://u:a+b@localhost/shop/"
                + "?application_name=job&connect_timeout=3&options=-c%20search_path=a%20--work-mem=1MB"));

        assertThat(List.of("password", "database", "applicationName", "connectTimeout", "options"))
                .<Object>map(name -> options.getValue(Option.valueOf(name)))
                .containsExactly(
                        "a+b", "shop", "job", Duration.ofSeconds(3), Map.of("search_path", "a", "work_mem", "1MB"));
    }

    @ParameterizedTest
    @CsvSource({"rsa2048, RSA PRIVATE KEY", "ecp256, EC PRIVATE KEY", "ecp256, ENCRYPTED PRIVATE KEY"})
    @DisplayName("names a client's key in any format of OpenSSL")
    void readsAClientKeyInEveryOpenSslFormat(Algorithm algorithm, String label, @TempDir Path folder) throws Exception {
        X509Bundle client = TestCertificates.named("client")
                .algorithm(algorithm)
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        PrivateKey key = client.getKeyPair().getPrivate();
        StringWriter text = new StringWriter();
        try (JcaPEMWriter pem = new JcaPEMWriter(text)) {
            pem.writeObject(label.startsWith("ENCRYPTED") ? encrypted(key) : key);
        }
        assertThat(text.toString()).contains(label);
        Path file = Files.writeString(folder.resolve("client"), client.getCertificatePEM() + text);

        Certificates read = Certificates.of(new Tls(Tls.Mode.REQUIRE, null, file.toString(), null, "secret"));

        Signature signature =
                Signature.getInstance(algorithm == Algorithm.rsa2048 ? "SHA256withRSA" : "SHA256withECDSA");
        signature.initSign(((X509KeyManager) read.keys()).getPrivateKey("client"));
        byte[] signed = signature.sign();
        signature.initVerify(client.getCertificate().getPublicKey());
        assertThat(signature.verify(signed)).isTrue();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Certificates.of(new Tls(Tls.Mode.REQUIRE, null, "pom.xml", null, null)))
                .withMessageContaining("pom.xml has no PEM certificate");
    }

    private static JcaPKCS8Generator encrypted(PrivateKey key) throws Exception {
        return new JcaPKCS8Generator(
                key,
                new JceOpenSSLPKCS8EncryptorBuilder(PKCS8Generator.AES_256_CBC)
                        .setPRF(PKCS8Generator.PRF_HMACSHA256)
                        .setProvider(new BouncyCastleProvider())
                        .setPassword("secret".toCharArray())
                        .build());
    }
}
