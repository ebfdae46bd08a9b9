package io.reactivelock.testservers;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;

/** The server's side of one connection in the protocol [MS-TDS]: packets, the login, and requests. */
final class TdsSession {
    private static final int PROCEDURE_CALL = 3;
    private static final int REPLY = 4;
    private static final int PRELOGIN = 0x12;
    private static final int HEADER = 8;
    private static final int TLS_BUFFER = 1 << 16;

    /** Version 16, and encryption of the login only. The driver cannot log in without TLS. */
    private static final byte[] GREETING = {0, 0, 11, 0, 6, 1, 0, 17, 0, 1, -1, 16, 0, 0, 0, 0, 0, 0};

    private static final SSLContext TLS = selfSigned();

    private final Socket socket;
    private final DataInputStream in;
    private int requestType;

    TdsSession(Socket socket) throws IOException {
        this.socket = socket;
        this.in = new DataInputStream(socket.getInputStream());
    }

    /** Accepts any login, and answers the driver's version query. */
    void logIn() throws IOException {
        read();
        write(REPLY, GREETING);
        shakeHands();
        in.skipNBytes(3); // the TLS record with the login: type, version, length, content
        in.skipNBytes(in.readUnsignedShort());
        write(REPLY, TdsReply.loggedIn());
        read();
        TdsReply version = new TdsReply();
        version.row(List.of("Edition", "VersionString"), "scripted", "scripted");
        answer(version);
    }

    private void shakeHands() throws IOException {
        SSLEngine engine = TLS.createSSLEngine();
        engine.setUseClientMode(false);
        engine.setEnabledProtocols(new String[] {"TLSv1.2"});
        engine.beginHandshake();
        while (engine.getHandshakeStatus() != SSLEngineResult.HandshakeStatus.NOT_HANDSHAKING) {
            ByteBuffer received = read().order(ByteOrder.BIG_ENDIAN);
            while (received.hasRemaining()) {
                if (engine.unwrap(received, ByteBuffer.allocate(TLS_BUFFER)).bytesConsumed() == 0) {
                    throw new IOException("incomplete TLS record");
                }
                for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
                    task.run();
                }
            }
            ByteBuffer flight = ByteBuffer.allocate(TLS_BUFFER);
            while (engine.getHandshakeStatus() == SSLEngineResult.HandshakeStatus.NEED_WRAP) {
                engine.wrap(ByteBuffer.allocate(0), flight);
            }
            if (flight.position() > 0) {
                write(PRELOGIN, Arrays.copyOf(flight.array(), flight.position()));
            }
        }
    }

    /** Reads a batch or a call of {@code sp_executesql}. The statement's text has the empty name. */
    Map<String, byte[]> request() throws IOException {
        ByteBuffer body = read();
        body.position(body.getInt()); // headers
        if (requestType != PROCEDURE_CALL) {
            return Map.of("", take(body, body.remaining()));
        }
        take(body, 6); // procedure id, flags
        Map<String, byte[]> values = new HashMap<>();
        while (body.hasRemaining()) {
            String name = new String(take(body, 2 * body.get()), UTF_16LE);
            body.get(); // direction
            byte type = body.get();
            take(body, type == TdsReply.INTEGER ? 1 : 2); // maximum length
            take(body, type == TdsReply.NVARCHAR ? TdsReply.COLLATION.length : 0);
            values.putIfAbsent(name, take(body, type == TdsReply.INTEGER ? body.get() : body.getShort()));
        }
        return Map.copyOf(values);
    }

    void answer(TdsReply reply) throws IOException {
        write(REPLY, reply.end(requestType == PROCEDURE_CALL));
    }

    private static byte[] take(ByteBuffer body, int length) {
        byte[] bytes = new byte[length];
        body.get(bytes);
        return bytes;
    }

    private ByteBuffer read() throws IOException {
        ByteArrayOutputStream message = new ByteArrayOutputStream();
        boolean last = false;
        while (!last) {
            requestType = in.readUnsignedByte();
            last = (in.readUnsignedByte() & 1) != 0;
            byte[] body = new byte[in.readUnsignedShort() - HEADER];
            in.skipNBytes(4); // session, packet number, window
            in.readFully(body);
            message.write(body);
        }
        return ByteBuffer.wrap(message.toByteArray()).order(ByteOrder.LITTLE_ENDIAN);
    }

    private void write(int type, byte[] body) throws IOException {
        ByteBuffer packet = ByteBuffer.allocate(HEADER + body.length);
        packet.put((byte) type)
                .put((byte) 1)
                .putShort((short) packet.capacity())
                .putInt(0)
                .put(body);
        socket.getOutputStream().write(packet.array());
    }

    private static SSLContext selfSigned() {
        String password = "scripted";
        try {
            Path folder = Files.createTempDirectory("scripted-sql-server");
            Path file = folder.resolve("key.p12");
            Process keytool = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "keytool")
                                    .toString(),
                            "-genkeypair",
                            "-keyalg",
                            "EC",
                            "-dname",
                            "CN=localhost",
                            "-storepass",
                            password,
                            "-keystore",
                            file.toString())
                    .redirectErrorStream(true)
                    .start();
            String output = new String(keytool.getInputStream().readAllBytes(), UTF_8);
            if (keytool.onExit().join().exitValue() != 0) {
                throw new IOException(output);
            }
            KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(KeyStore.getInstance(file.toFile(), password.toCharArray()), password.toCharArray());
            Files.delete(file);
            Files.delete(folder);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), null, null);
            return context;
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("cannot create a certificate", e);
        }
    }
}
