package io.reactivelock.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RequestOp;

/** Factories for the conditions and operations of a transaction. */
final class TxnParts {
    private TxnParts() {}

    /** Requires that the range contains no key. The end is exclusive. */
    static Compare areAbsent(ByteString from, ByteString end) {
        return Compare.newBuilder()
                .setTarget(Compare.CompareTarget.CREATE)
                .setResult(Compare.CompareResult.EQUAL)
                .setKey(from)
                .setRangeEnd(end)
                .setCreateRevision(0)
                .build();
    }

    static Compare isAbsent(ByteString key) {
        return areAbsent(key, ByteString.EMPTY);
    }

    /** Requires that the key exists, and that its value sorts after the given value. */
    static Compare isAbove(ByteString key, ByteString value) {
        return Compare.newBuilder()
                .setTarget(Compare.CompareTarget.VALUE)
                .setResult(Compare.CompareResult.GREATER)
                .setKey(key)
                .setValue(value)
                .build();
    }

    /**
     * Requires that the key has not been written since a revision.
     *
     * @param modified the revision of its last change; 0 if it was absent
     */
    static Compare isUnchanged(ByteString key, long modified) {
        return Compare.newBuilder()
                .setTarget(Compare.CompareTarget.MOD)
                .setResult(Compare.CompareResult.EQUAL)
                .setKey(key)
                .setModRevision(modified)
                .build();
    }

    /**
     * @param lease the etcd lease of the key; 0 for a key that never expires
     */
    static RequestOp put(ByteString key, ByteString value, long lease) {
        PutRequest put = PutRequest.newBuilder()
                .setKey(key)
                .setValue(value)
                .setLease(lease)
                .build();
        return RequestOp.newBuilder().setRequestPut(put).build();
    }

    static RequestOp delete(ByteString key) {
        DeleteRangeRequest delete = DeleteRangeRequest.newBuilder().setKey(key).build();
        return RequestOp.newBuilder().setRequestDeleteRange(delete).build();
    }

    static RequestOp get(ByteString key) {
        return get(key, ByteString.EMPTY);
    }

    static RequestOp get(ByteString from, ByteString end) {
        return RequestOp.newBuilder().setRequestRange(range(from, end)).build();
    }

    static RangeRequest range(ByteString from, ByteString end) {
        return RangeRequest.newBuilder().setKey(from).setRangeEnd(end).build();
    }
}
