package io.reactivelock.command.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.handler.ssl.SslContextBuilder;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The files of a {@link Tls}, read once. Every driver gets these managers, so a mode and a file format mean the same
 * on all stores.
 *
 * @param keys null without a client certificate
 */
public record Certificates(TrustManager trust, @Nullable KeyManager keys) {
    private static final int MAX_FILE_BYTES = 4 << 20;
    private static final Pattern BLOCK = Pattern.compile("-----BEGIN ([A-Z ]+)-----([A-Za-z0-9+/=\\s]+)-----END");
    private static final int SEQUENCE = 0x30;
    private static final int OCTETS = 0x04;

    /** Throws {@link IllegalArgumentException} for a file that cannot be used. */
    public static Certificates of(Tls tls) {
        try {
            X509TrustManager authorities = tls.checksCertificate() ? authorities(tls.ca()) : null;
            return new Certificates(
                    authorities != null && tls.checksHost() ? authorities : new AnyHost(authorities), keys(tls));
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException("a file of sslrootcert, sslcert or sslkey cannot be used: " + e, e);
        }
    }

    SslContextBuilder configure(SslContextBuilder builder) {
        builder.trustManager(trust);
        return keys == null ? builder : builder.keyManager(keys);
    }

    public SSLContext context() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys == null ? null : new KeyManager[] {keys}, new TrustManager[] {trust}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java has no TLS", e);
        }
    }

    private static X509TrustManager authorities(@Nullable String file) throws IOException, GeneralSecurityException {
        KeyStore store = null;
        if (file != null) {
            store = emptyStore();
            for (Certificate certificate : certificates(file)) {
                store.setCertificateEntry(Integer.toString(store.size()), certificate);
            }
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return (X509TrustManager) factory.getTrustManagers()[0];
    }

    private static @Nullable KeyManager keys(Tls tls) throws IOException, GeneralSecurityException {
        String cert = tls.cert();
        if (cert == null) {
            return null;
        }
        List<Certificate> chain = certificates(cert);
        String file = Objects.requireNonNullElse(tls.key(), cert);
        KeyStore store = emptyStore();
        PrivateKey key = privateKey(file, tls.keyPassword(), chain.get(0).getPublicKey());
        store.setKeyEntry("client", key, new char[0], chain.toArray(Certificate[]::new));
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(store, new char[0]);
        return factory.getKeyManagers()[0];
    }

    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        return store;
    }

    private static List<Certificate> certificates(String file) throws IOException, CertificateException {
        List<Certificate> found = new ArrayList<>();
        for (MatchResult block : blocks(file, "CERTIFICATE", "certificate")) {
            found.add(CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(content(block))));
        }
        return found;
    }

    private static PrivateKey privateKey(String file, @Nullable String password, PublicKey partner)
            throws IOException, GeneralSecurityException {
        MatchResult block = blocks(file, "PRIVATE KEY", "key; an encrypted one must be PKCS #8")
                .get(0);
        PKCS8EncodedKeySpec key = switch (block.group(1)) {
            case "PRIVATE KEY" -> new PKCS8EncodedKeySpec(content(block));
            case "ENCRYPTED PRIVATE KEY" -> decrypt(content(block), password);
            default -> wrap(content(block), partner);
        };
        return KeyFactory.getInstance(partner.getAlgorithm()).generatePrivate(key);
    }

    private static PKCS8EncodedKeySpec decrypt(byte[] content, @Nullable String password)
            throws IOException, GeneralSecurityException {
        if (password == null) {
            throw new IOException("the key is encrypted; add sslpassword");
        }
        EncryptedPrivateKeyInfo info = new EncryptedPrivateKeyInfo(content);
        SecretKeyFactory secrets = SecretKeyFactory.getInstance(info.getAlgName());
        return info.getKeySpec(secrets.generateSecret(new PBEKeySpec(password.toCharArray())));
    }

    /**
     * kubeadm and cfssl write keys in OpenSSL's older formats, which Java cannot read. PKCS #8 is such a key behind a
     * version and the algorithm, which is the first element of the public key.
     */
    private static PKCS8EncodedKeySpec wrap(byte[] key, PublicKey partner) {
        byte[] info = partner.getEncoded();
        int start = info[1] < 0 ? 2 + (info[1] & 0x7f) : 2;
        byte[] algorithm = Arrays.copyOfRange(info, start, start + 2 + info[start + 1]);
        return new PKCS8EncodedKeySpec(der(SEQUENCE, new byte[] {2, 1, 0}, algorithm, der(OCTETS, key)));
    }

    private static byte[] der(int tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        ByteArrayOutputStream element = new ByteArrayOutputStream();
        element.write(tag);
        if (length > 0xff) {
            element.write(0x82);
            element.write(length >> 8);
        } else if (length > 0x7f) {
            element.write(0x81);
        }
        element.write(length);
        Arrays.stream(parts).forEach(element::writeBytes);
        return element.toByteArray();
    }

    private static List<MatchResult> blocks(String file, String label, String what) throws IOException {
        try (InputStream content = Files.newInputStream(Path.of(file))) {
            List<MatchResult> blocks = BLOCK.matcher(new String(content.readNBytes(MAX_FILE_BYTES), ISO_8859_1))
                    .results()
                    .filter(block -> block.group(1).endsWith(label))
                    .toList();
            if (blocks.isEmpty()) {
                throw new IOException(file + " has no PEM " + what);
            }
            return blocks;
        }
    }

    private static byte[] content(MatchResult block) {
        return Base64.getMimeDecoder().decode(block.group(2));
    }

    /** Checks the chain against the authorities, if there are any. Netty would otherwise always check the host. */
    private static final class AnyHost extends X509ExtendedTrustManager {
        private final @Nullable X509TrustManager authorities;

        AnyHost(@Nullable X509TrustManager authorities) {
            this.authorities = authorities;
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
            if (authorities != null) {
                authorities.checkServerTrusted(chain, type);
            }
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            checkServerTrusted(chain, type);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            checkServerTrusted(chain, type);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
            throw new CertificateException("rlock accepts no TLS client");
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            checkClientTrusted(chain, type);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            checkClientTrusted(chain, type);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
