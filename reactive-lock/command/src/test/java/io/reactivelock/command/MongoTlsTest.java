package io.reactivelock.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.MongoReplicaSet;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("TLS to MongoDB")
@Tag("full")
class MongoTlsTest extends TlsContract {
    private MongoReplicaSet server;

    @Override
    AutoCloseable start() {
        MongoReplicaSet.missing().ifPresent(Assumptions::abort);
        server = MongoReplicaSet.start(
                1,
                List.of(
                        "--tlsMode=allowTLS",
                        "--tlsCertificateKeyFile=" + files.file("server.pem"),
                        "--tlsCAFile=" + files.file("ca.crt")));
        return server;
    }

    @Override
    String url(String host) {
        return "mongodb://" + host + ":" + server.address(0).getPort() + "/?";
    }

    @Override
    String impatience() {
        return "&serverSelectionTimeoutMS=500";
    }

    @Test
    @DisplayName("has the same locks with and without TLS, and takes the names of mongosh")
    void sharesLocksWithAndWithoutTls() {
        String secure = url(RIGHT_HOST) + "tls=true&tlsCAFile=" + files.file("ca.crt") + "&tlsCertificateKeyFile="
                + files.file("client.pem");
        List<String> words = List.of("run", "-n", "--keep", "10m", "shared", "true");

        assertThat(Call.run(url(RIGHT_HOST), words).code()).isZero();
        assertThat(Call.run(secure, words).code()).isEqualTo(75);
    }
}
