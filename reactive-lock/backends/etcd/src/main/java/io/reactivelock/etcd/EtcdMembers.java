package io.reactivelock.etcd;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * The members of the cluster. Calls go to one member until it fails, and then to the next. Each call requires a leader,
 * so an isolated member rejects it at once.
 */
final class EtcdMembers {
    private static final ClientInterceptor REQUIRE_LEADER = MetadataUtils.newAttachHeadersInterceptor(requireLeader());
    private static final Status NO_REPLY = Status.INTERNAL.withDescription("the call ended without a reply");

    private final List<? extends Channel> members;
    private final Duration replyTimeout;
    private final @Nullable EtcdCredentials credentials;
    private final AtomicInteger current;

    /** Counts the replacements of each member's connection, so that calls that fail together replace it once. */
    private final AtomicIntegerArray generations;

    private static Metadata requireLeader() {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
        return headers;
    }

    /**
     * @param credentials null for a cluster without authentication
     */
    EtcdMembers(List<? extends Channel> members, Duration replyTimeout, @Nullable EtcdCredentials credentials) {
        this.members = members;
        this.replyTimeout = replyTimeout;
        this.credentials = credentials;
        generations = new AtomicIntegerArray(members.size());
        current = new AtomicInteger(ThreadLocalRandom.current().nextInt(members.size())); // spreads the clients
    }

    EtcdMembers as(String user, String password) {
        return new EtcdMembers(members, replyTimeout, new EtcdCredentials(this, user, password));
    }

    /** Sends one request and emits its reply. */
    <Q, R> Mono<R> call(String what, MethodDescriptor<Q, R> method, Q request) {
        return send(method, request).onErrorMap(e -> EtcdErrors.of(what, e));
    }

    /** Works like {@link #call}, but passes on the errors of gRPC. */
    <Q, R> Mono<R> send(MethodDescriptor<Q, R> method, Q request) {
        return retried(leaveBackOff().then(Mono.<R>create(sink -> {
            Connection connection = new Connection();
            ClientCall<Q, R> call = connection.newCall(method, timedOptions());
            // Only the first signal counts, because a status cannot undo a request that etcd has answered.
            Sinks.One<R> reply = Sinks.one();
            reply.asMono()
                    .switchIfEmpty(Mono.error(NO_REPLY::asRuntimeException))
                    .subscribe(sink::success, connection.onError(sink::error));
            ClientCalls.asyncUnaryCall(
                    call, request, new Observer<R>(reply::tryEmitValue, reply::tryEmitError, reply::tryEmitEmpty));
            sink.onCancel(() -> call.cancel("cancelled", null));
        })));
    }

    /**
     * Moves on to a member with a channel that is not backing off. If all are, makes one connect at once: gRPC would fail the
     * call with its last error, although the member may be back. (A13)
     */
    private Mono<Void> leaveBackOff() {
        return Mono.create(sink -> {
            for (int left = members.size() - 1; ; left--) {
                int member = current.get();
                if (!(members.get(member) instanceof ManagedChannel channel)
                        || channel.getState(false) != ConnectivityState.TRANSIENT_FAILURE) {
                    sink.success();
                    return;
                }
                if (left == 0) {
                    channel.notifyWhenStateChanged(ConnectivityState.TRANSIENT_FAILURE, sink::success);
                    channel.enterIdle();
                    return;
                }
                channel.resetConnectBackoff();
                current.compareAndSet(member, (member + 1) % members.size());
            }
        });
    }

    /** Sends requests on one stream and emits their replies. */
    <Q, R> Mono<List<R>> exchange(String what, MethodDescriptor<Q, R> method, List<Q> requests) {
        return retried(leaveBackOff().then(Mono.<List<R>>create(sink -> {
                    List<R> answers = new ArrayList<>(requests.size());
                    ClientCallStreamObserver<Q> call = open(
                            method,
                            timedOptions(),
                            new Observer<R>(answers::add, sink::error, () -> sink.success(answers)));
                    sink.onCancel(() -> call.cancel("cancelled", null));
                    requests.forEach(call::onNext);
                    call.onCompleted();
                })))
                .onErrorMap(e -> EtcdErrors.of(what, e));
    }

    /** Repeats a call after a new login. If a member cannot take the call, tries each other member once. */
    private <R> Mono<R> retried(Mono<R> call) {
        return retried(call, credentials != null, members.size() - 1);
    }

    private <R> Mono<R> retried(Mono<R> call, boolean mayLogIn, int otherMembers) {
        return call.onErrorResume(e -> {
            if (mayLogIn && EtcdErrors.isOldToken(e)) {
                return retried(call, false, otherMembers);
            }
            return otherMembers > 0 && EtcdErrors.wasNotSent(e)
                    ? retried(call, credentials != null, otherMembers - 1)
                    : Mono.error(e);
        });
    }

    /** Opens a stream without a deadline. */
    <Q, R> ClientCallStreamObserver<Q> open(MethodDescriptor<Q, R> method, StreamObserver<R> answers) {
        return open(method, options(), answers);
    }

    private <Q, R> ClientCallStreamObserver<Q> open(
            MethodDescriptor<Q, R> method, CallOptions options, StreamObserver<R> answers) {
        Connection connection = new Connection();
        Observer<R> observer =
                new Observer<>(answers::onNext, connection.onError(answers::onError), answers::onCompleted);
        return (ClientCallStreamObserver<Q>)
                ClientCalls.asyncBidiStreamingCall(connection.newCall(method, options), observer);
    }

    private CallOptions timedOptions() {
        return options().withDeadlineAfter(replyTimeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    private CallOptions options() {
        return credentials == null ? CallOptions.DEFAULT : CallOptions.DEFAULT.withCallCredentials(credentials);
    }

    /** Makes the next call log in again, if there are credentials. */
    void forgetToken() {
        if (credentials != null) {
            credentials.forgetToken();
        }
    }

    /** Moves on to the next member, unless another failed call has already done so. */
    private void failed(int member, int generation, Throwable error) {
        if (EtcdErrors.isOldToken(error)) {
            forgetToken();
            return;
        }
        if (EtcdErrors.isUselessConnection(error) && generations.compareAndSet(member, generation, generation + 1)) {
            // A router that has forgotten one connection has forgotten the idle ones too. (G14)
            boolean isSilent = Status.fromThrowable(error).getCode() == Status.Code.DEADLINE_EXCEEDED;
            for (Channel useless : isSilent ? members : members.subList(member, member + 1)) {
                if (useless instanceof ManagedChannel channel) {
                    channel.enterIdle(); // G10: running calls finish, and the next call resolves the name and connects
                }
            }
        }
        if (EtcdErrors.of("", error).isTransient()) {
            current.compareAndSet(member, (member + 1) % members.size());
        }
        if (EtcdErrors.wasNotSent(error) && members.get(member) instanceof ManagedChannel channel) {
            channel.resetConnectBackoff(); // gRPC's back-off grows to two minutes, and the lock client has its own.
        }
    }

    /** The connection that is current when a call starts. */
    private final class Connection {
        private final int member = current.get();
        private final int generation = generations.get(member);

        /** Leaves the thread's gRPC context, which can be that of a served call whose end would cancel a release. */
        <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            Context callers = Context.ROOT.attach();
            try {
                return REQUIRE_LEADER.interceptCall(method, options, members.get(member));
            } finally {
                Context.ROOT.detach(callers);
            }
        }

        Consumer<Throwable> onError(Consumer<Throwable> caller) {
            return error -> {
                failed(member, generation, error);
                caller.accept(error);
            };
        }
    }

    private record Observer<R>(Consumer<R> next, Consumer<Throwable> error, Runnable end) implements StreamObserver<R> {
        @Override
        public void onNext(R answer) {
            next.accept(answer);
        }

        @Override
        public void onError(Throwable e) {
            error.accept(e);
        }

        @Override
        public void onCompleted() {
            end.run();
        }
    }
}
