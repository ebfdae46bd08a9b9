package io.reactivelock.spring.idempotency;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.LongConsumer;
import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A reader that copies a body to the heap, so that no pooled buffer outlives its signal. */
final class LimitedBytes {
    private final int limit;
    private final LongConsumer growth;
    private byte[] bytes;
    private int size;

    private LimitedBytes(int expected, int limit, LongConsumer growth) {
        this.limit = limit;
        this.growth = growth;
        this.bytes = new byte[expected];
    }

    /** Emits the bytes. Cancels the body and completes empty as soon as it exceeds the limit. */
    static Mono<byte[]> read(Publisher<? extends DataBuffer> body, int limit) {
        return read(body, 0, limit, capacity -> {});
    }

    /**
     * @param expected the announced length, for which one array is enough
     * @param growth learns the size of each larger array first, and can throw to refuse it
     */
    static Mono<byte[]> read(Publisher<? extends DataBuffer> body, int expected, int limit, LongConsumer growth) {
        return Mono.defer(() -> {
            LimitedBytes reader = new LimitedBytes(expected, limit, growth);
            return Flux.from(body)
                    .map(reader::append)
                    .all(fits -> fits)
                    .filter(fits -> fits)
                    .map(fits -> reader.take())
                    .doOnDiscard(DataBuffer.class, DataBufferUtils::release);
        });
    }

    private boolean append(DataBuffer buffer) {
        try {
            int length = buffer.readableByteCount();
            if (length > limit - size) {
                return false;
            }
            if (length > bytes.length - size) {
                int capacity = Math.min(limit, Math.max(size + length, 2 * bytes.length));
                growth.accept(capacity);
                bytes = Arrays.copyOf(bytes, capacity);
            }
            // Keeps the read position, because Spring gives each reader of a small file part the same buffer.
            buffer.toByteBuffer(buffer.readPosition(), ByteBuffer.wrap(bytes), size, length);
            size += length;
            return true;
        } finally {
            DataBufferUtils.release(buffer);
        }
    }

    /** Keeps no second copy, because the subscription can outlive the read. */
    private byte[] take() {
        bytes = size == bytes.length ? bytes : Arrays.copyOf(bytes, size);
        return bytes;
    }
}
