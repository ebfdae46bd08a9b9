package io.reactivelock.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class HolderSourceTest {
    @Test
    @DisplayName("G3: a clone of a source shares no state that would make it draw the same holders")
    void drawsFreshRandomBytesForEachHolder() {
        AtomicInteger operatingSystem = new AtomicInteger();
        HolderSource source = new HolderSource(bytes -> Arrays.fill(bytes, (byte) operatingSystem.incrementAndGet()));
        assertThat(source.next()).isEqualTo(holder(2).withClient(holder(1).client()));
        // a cloned VM copies only the object's state, so the next holder must come from the operating system
        operatingSystem.set(7);
        assertThat(source.next()).isEqualTo(holder(8).withClient(holder(1).client()));
    }

    @Test
    @DisplayName("O7: the holders of a client share its id, and their lowest bits stay random")
    void holdersShareTheirClientsId() {
        HolderSource source = new HolderSource();
        List<Holder> holders = Stream.generate(source::next).limit(100).toList();
        assertThat(holders.stream().map(Holder::client).distinct())
                .hasSize(1)
                .doesNotContain(new HolderSource().next().client());
        assertThat(holders.stream().map(holder -> holder.low() & 0xFF).distinct())
                .hasSizeGreaterThan(10);
    }

    private static Holder holder(int eachByte) {
        long half = eachByte * 0x0101_0101_0101_0101L;
        return new Holder(half, half);
    }

    @Test
    void holdersOfOneOrManyClientsDiffer() {
        Set<Holder> seen = new HashSet<>();
        for (int client = 0; client < 10; client++) {
            HolderSource source = new HolderSource();
            for (int i = 0; i < 10_000; i++) {
                assertThat(seen.add(source.next())).isTrue();
            }
        }
    }
}
