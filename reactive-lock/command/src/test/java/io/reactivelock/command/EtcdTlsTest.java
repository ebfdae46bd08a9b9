package io.reactivelock.command;

import io.reactivelock.testservers.EtcdServer;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("TLS to etcd")
@Tag("full")
class EtcdTlsTest extends TlsContract {
    private EtcdServer server;

    @Override
    AutoCloseable start() {
        EtcdServer.missingExecutable().ifPresent(Assumptions::abort);
        server = EtcdServer.start(
                "--cert-file=" + files.file("server.crt"),
                "--key-file=" + files.file("server.key"),
                "--trusted-ca-file=" + files.file("ca.crt"),
                "--client-cert-auth");
        return server;
    }

    @Override
    String url(String host) {
        return "etcd://" + host + ":" + server.port() + "/?";
    }

    @Test
    @DisplayName("takes the endpoints and the names of etcdctl")
    void acceptsTheSpellingsOfEtcdctl() {
        String member = "https://localhost:" + server.port();
        connects(member + "," + member + "?cacert=" + files.file("ca.crt") + "&cert=" + files.file("client.crt")
                + "&key=" + files.file("client.key"));
        refuses(url(RIGHT_HOST) + "sslmode=disable", "");
    }
}
