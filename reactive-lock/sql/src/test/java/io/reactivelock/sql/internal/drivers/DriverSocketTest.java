package io.reactivelock.sql.internal.drivers;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import jdk.net.ExtendedSocketOptions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.netty.Connection;
import reactor.netty.resources.LoopResources;
import reactor.netty.tcp.TcpClient;

/** The two ways in which TCP proves a connection dead. */
class DriverSocketTest {
    private final ServerSocket server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
    private final Socket socket = new Socket(server.getInetAddress(), server.getLocalPort());
    private final DriverSocket wire = new JdbcSocket(socket);

    DriverSocketTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        socket.close();
        server.close();
    }

    @Test
    void setsAndRestoresTheKeepAliveOfASocket() throws IOException { // G13
        socket.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, 777);

        Runnable restore = wire.keepAlive();

        assertThat(socket.getKeepAlive()).isTrue();
        assertThat(socket.getOption(ExtendedSocketOptions.TCP_KEEPIDLE)
                        + socket.getOption(ExtendedSocketOptions.TCP_KEEPINTERVAL)
                                * socket.getOption(ExtendedSocketOptions.TCP_KEEPCOUNT))
                .isEqualTo(30);
        restore.run();
        assertThat(socket.getKeepAlive()).isFalse();
        assertThat(socket.getOption(ExtendedSocketOptions.TCP_KEEPIDLE)).isEqualTo(777);
    }

    @Test
    void toleratesASocketThatClosesDuringItsKeepAlive() { // G13
        Runnable restore = wire.keepAlive();

        wire.reset();
        restore.run();

        assertThat(socket.isClosed()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void setsAndRestoresTheKeepAliveOfAChannel(boolean prefersNative) { // G13
        LoopResources loops = LoopResources.create("wire-test", 1, true);
        Connection connection = TcpClient.newConnection()
                .runOn(loops, prefersNative)
                .remoteAddress(server::getLocalSocketAddress)
                .connectNow(PATIENCE);
        try {
            Channel channel = connection.channel();
            ChannelOption<Integer> idle = channel instanceof NioSocketChannel
                    ? NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE)
                    : ChannelOption.valueOf("io.netty.channel.epoll.EpollChannelOption#TCP_KEEPIDLE");
            Integer before = onLoop(channel, idle);

            Runnable restore = NettySocket.of(channel).keepAlive();

            assertThat(onLoop(channel, ChannelOption.SO_KEEPALIVE)).isTrue();
            assertThat(onLoop(channel, idle)).isEqualTo(10).isNotEqualTo(before);
            restore.run();
            assertThat(onLoop(channel, ChannelOption.SO_KEEPALIVE)).isFalse();
            assertThat(onLoop(channel, idle)).isEqualTo(before);
        } finally {
            connection.disposeNow(PATIENCE);
            loops.disposeLater(Duration.ZERO, PATIENCE).block(PATIENCE);
        }
    }

    private static <T> T onLoop(Channel channel, ChannelOption<T> option) {
        return channel.eventLoop()
                .submit(() -> channel.config().getOption(option))
                .syncUninterruptibly()
                .getNow();
    }

    @Test
    void findsNoLostPacketOnAWorkingConnection() { // G13
        LostPackets lost =
                Objects.requireNonNull(LostPackets.read(List.of(wire)).block(PATIENCE));

        assertThat(lost.unanswered(wire)).isZero();
    }

    @Test
    void endsAnInterruptedReadingWithoutAnError() { // G14
        Set<DriverSocket.Ports> ports = Set.of(wire.ports().orElseThrow());

        Thread.currentThread().interrupt();
        try {
            assertThatNoException().isThrownBy(() -> LostPackets.readNow(ports));
        } finally {
            Thread.interrupted();
        }
    }

    @Test
    void countsRepeatsAndProbesOfAnEstablishedSocket() { // G13
        assertThat(unanswered(row("01", "0000000A", 0))).isEqualTo(10);
        assertThat(unanswered(row("01", "00000000", 12))).isEqualTo(12);
        assertThat(unanswered(row("04", "0000000A", 0))).isZero();
    }

    @Test
    void countsDataAsLostIfAnEarlierOutageHasInflatedItsTimeout() { // G13
        String inflated = row("01", "00000000", 0).replace(" 20 4", " 12000 4");

        assertThat(unanswered(inflated)).isEqualTo(LostPackets.DEAD);
        assertThat(unanswered(inflated.replace(" 01:", " 02:")))
                .as("all data is acknowledged")
                .isZero();
    }

    @Test
    void blamesNoSocketForAnotherOneWithTheSamePorts() { // G13
        assertThat(unanswered(row("01", "00000009", 0), row("01", "00000000", 0)))
                .isZero();
    }

    private int unanswered(String... rows) {
        String header =
                "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode";
        return LostPackets.of(Set.of(wire.ports().orElseThrow()), Stream.concat(Stream.of(header), Stream.of(rows)))
                .unanswered(wire);
    }

    private String row(String state, String repeats, int probes) {
        return String.format(
                Locale.ROOT,
                "   7: 0100007F:%04X 0100007F:%04X %s 00000020:00000000 01:00000A00 %s  1000       %d 4711 2 0 20 4",
                socket.getLocalPort(),
                socket.getPort(),
                state,
                repeats,
                probes);
    }
}
