package io.reactivelock.spring.idempotency;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.LongConsumer;
import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Copies a body of limited size to the heap, and releases each pooled buffer immediately. */
final class BoundedBodyReader {
    private final int limit;
    private final LongConsumer growth;
    private byte[] bytes;
    private int size;

    private BoundedBodyReader(int expected, int limit, LongConsumer growth) {
        this.limit = limit;
        this.growth = growth;
        this.bytes = new byte[expected];
    }

    /** Emits the bytes. Cancels the body and completes empty as soon as it exceeds the limit. */
    static Mono<byte[]> read(Publisher<? extends DataBuffer> body, int limit) {
        return read(body, 0, limit, capacity -> {});
    }

    /**
     * @param expected the declared content length, used as the initial capacity
     * @param growth called with the new capacity before the array grows; may throw to prevent that
     */
    static Mono<byte[]> read(Publisher<? extends DataBuffer> body, int expected, int limit, LongConsumer growth) {
        return Mono.defer(() -> {
            BoundedBodyReader reader = new BoundedBodyReader(expected, limit, growth);
            return Flux.from(body)
                    .map(reader::append)
                    .all(fits -> fits)
                    .filter(fits -> fits)
                    .map(fits -> reader.take())
                    // A method reference would link to a superclass that only Spring 7.1 has.
                    .doOnDiscard(DataBuffer.class, buffer -> DataBufferUtils.release(buffer));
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

    /** Trims the array and drops the larger one, because the subscription may keep this reader alive. */
    private byte[] take() {
        bytes = size == bytes.length ? bytes : Arrays.copyOf(bytes, size);
        return bytes;
    }
}
