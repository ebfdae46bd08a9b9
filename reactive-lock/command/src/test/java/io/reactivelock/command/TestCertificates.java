package io.reactivelock.command;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;

/** PEM files of an authority, of a server that is only called localhost, of a client, and of a foreign authority. */
record TestCertificates(Path folder) {
    static TestCertificates create(Path folder) throws Exception {
        X509Bundle ca = named("authority").setIsCertificateAuthority(true).buildSelfSigned();
        TestCertificates files = new TestCertificates(folder);
        files.write("ca", ca);
        files.write("foreign", named("foreign").setIsCertificateAuthority(true).buildSelfSigned());
        files.write("server", named("server").addSanDnsName("localhost").buildIssuedBy(ca));
        files.write("client", named("client").buildIssuedBy(ca));
        return files;
    }

    static CertificateBuilder named(String name) {
        return new CertificateBuilder()
                .subject("CN=" + name)
                .notAfter(Instant.now().plus(Duration.ofDays(1)));
    }

    /** Writes NAME.crt, NAME.key, and both as NAME.pem. */
    private void write(String name, X509Bundle bundle) throws Exception {
        String certificate = bundle.getCertificatePEM();
        Files.writeString(file(name + ".crt"), certificate);
        Files.writeString(file(name + ".pem"), certificate + bundle.getPrivateKeyPEM());
        Path key = Files.writeString(file(name + ".key"), bundle.getPrivateKeyPEM());
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));
    }

    Path file(String name) {
        return folder.resolve(name);
    }
}
