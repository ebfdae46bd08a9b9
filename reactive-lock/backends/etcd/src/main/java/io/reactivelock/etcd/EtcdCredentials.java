package io.reactivelock.etcd;

import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.AuthenticateRequest;
import io.etcd.jetcd.api.AuthenticateResponse;
import io.grpc.CallCredentials;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.Executor;
import reactor.core.publisher.Mono;

/** Adds the user's auth token to each call. Logs in on the first call, and again after etcd has rejected the token. */
final class EtcdCredentials extends CallCredentials {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    private final Mono<String> login;

    /** Logs in at its first subscription, and keeps the token. It does not keep a failure. */
    private volatile Mono<String> token;

    /**
     * @param members the members without credentials, used to log in
     */
    EtcdCredentials(EtcdMembers members, String user, String password) {
        AuthenticateRequest request = AuthenticateRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build();
        login = members.call("login", AuthGrpc.getAuthenticateMethod(), request).map(AuthenticateResponse::getToken);
        token = login.cacheInvalidateIf(value -> false);
    }

    @Override
    public void applyRequestMetadata(RequestInfo call, Executor executor, MetadataApplier applier) {
        token.subscribe(
                value -> {
                    Metadata headers = new Metadata();
                    headers.put(TOKEN, value);
                    applier.apply(headers);
                },
                e -> applier.fail(refusal(e).withDescription(e.getMessage()).withCause(e)));
    }

    /** Maps a failed login to one of the few statuses that gRPC passes on unchanged. */
    private static Status refusal(Throwable e) {
        return EtcdErrors.of("login", e).isTransient() ? Status.UNAVAILABLE : Status.UNAUTHENTICATED;
    }

    /** Makes the next call log in again. */
    void forgetToken() {
        token = login.cacheInvalidateIf(value -> false);
    }
}
