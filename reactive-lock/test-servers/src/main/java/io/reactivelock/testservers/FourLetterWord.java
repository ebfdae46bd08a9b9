package io.reactivelock.testservers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;

/** A client for ZooKeeper's four-letter admin commands. */
final class FourLetterWord {
    /** The limit for a question that the caller repeats, or that can go to a paused server. */
    static final int BRIEF_MILLIS = 5_000;

    static final int PATIENCE_MILLIS = 120_000;

    private FourLetterWord() {}

    /** {@return the reply, or an empty string if the server does not reply} */
    static String ask(String host, int port, String word, int limitMillis) {
        try (Socket socket = new Socket()) {
            socket.setSoTimeout(limitMillis);
            socket.connect(new InetSocketAddress(host, port), limitMillis);
            socket.getOutputStream().write(word.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        } catch (IOException e) {
            return "";
        }
    }
}
