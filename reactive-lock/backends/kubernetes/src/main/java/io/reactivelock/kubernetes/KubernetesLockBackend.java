package io.reactivelock.kubernetes;

import io.reactivelock.Holder;
import io.reactivelock.record.RecordLockBackend;
import io.reactivelock.shared.internal.Checks;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.shared.internal.TypedInput;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * A lock backend for Kubernetes, with one {@code coordination.k8s.io/v1} Lease per lock.
 *
 * <pre>{@code
 * LockClient locks = LockClient.create(KubernetesLockBackend.inCluster());
 * }</pre>
 *
 * <p>The backend suits elections and jobs. Each grant and renewal is a write to the cluster's etcd, so choose another
 * store for a lock per order. A failover grants no lock twice ({@link Consistency#LINEARIZABLE}), and tokens keep
 * rising after a Lease is deleted or restored. Use a fencing guard anyway, because a holder can pause before it writes.
 *
 * <p>Waiters poll. A client that finds a held lock takes its age from the dates of the API server; see
 * {@link RecordLockBackend}. A lock whose name is valid for a Lease shares that Lease with the electors of client-go.
 *
 * <p>Thread-safe. See {@code docs/stores/kubernetes.md} for the Role and the limits.
 */
public final class KubernetesLockBackend extends DelegatingLockBackend {
    private final LeaseApi api;
    private final LeaseStore store;
    private final LockNotes notes;
    private final RenewalQueue renewals;

    private KubernetesLockBackend(LeaseApi api, LeaseStore store) {
        super(new RecordLockBackend(store, Consistency.LINEARIZABLE, store.trustRecordAge));
        this.api = api;
        this.store = store;
        this.notes = store.new Notes();
        this.renewals = new RenewalQueue(
                renewal -> backend().renew(List.of(renewal)).singleOrEmpty().contextWrite(LeaseApi.RENEWAL),
                Schedulers.parallel());
    }

    /**
     * Creates a backend with the server, certificate, namespace and rotating token of this pod. Reads the pod's files,
     * and sends no request.
     *
     * @return the backend
     * @throws IllegalArgumentException if the process runs outside a pod, or the pod has no service account token
     */
    public static KubernetesLockBackend inCluster() {
        return builder().build();
    }

    /** {@return a builder, for an explicit address or for settings that differ from those of the pod} */
    public static Builder builder() {
        return new Builder();
    }

    /** Limits the tokens of a grant, so that they stay below those that follow a deletion of the Lease. */
    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        int tokens = Math.min(command.tokens(), store.tokensPerGrant());
        return super.tryAcquire(new AcquireCommand(
                command.name(),
                command.holder(),
                command.leaseTime(),
                command.tokenAbove(),
                tokens,
                command.permits()));
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> due) {
        return Flux.fromIterable(due)
                .flatMapDelayError(renewals::renew, Math.max(1, due.size()), 1)
                // several failures come as one exception of Reactor's
                .onErrorMap(e -> Exceptions.unwrapMultiple(e).get(0));
    }

    /** Also drops the holder's waiting renewal. A client releases a lease that it has lost, too. */
    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return super.release(name, holder).doFirst(() -> renewals.drop(name, holder));
    }

    @Override
    public Optional<LockNotes> notes() {
        return Optional.of(notes);
    }

    /** Deletes free or long expired Leases of clients. Needs the verbs {@code list} and {@code delete}. */
    @Override
    public Mono<Boolean> forgetUnused(String prefix, Duration unused) {
        return store.deleteUnused(prefix, unused);
    }

    @Override
    public void start(Scheduler scheduler) {
        super.start(scheduler);
        store.dateBy(scheduler);
    }

    @Override
    public Mono<Void> connect() {
        return ping();
    }

    /** Checks that the server replies and accepts the token. Needs no permissions on Leases. */
    @Override
    public Mono<Void> ping() {
        return api.ping();
    }

    @Override
    public Mono<Void> close() {
        return super.close().then(store.close()).then(Mono.fromRunnable(api::close));
    }

    /**
     * The settings of a backend. Without a {@link #url}, the pod supplies each setting that is not given. With one, no
     * file of the pod is read, so its token never goes to another server. Not thread-safe.
     */
    public static final class Builder {
        private Map<String, String> variables = System.getenv();
        private Path account = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
        private Duration replyTimeout = Duration.ofSeconds(5);
        private boolean trustRecordAge = true;
        private @Nullable String url;
        private @Nullable String namespace;
        private @Nullable String identity;
        private @Nullable Supplier<String> token;
        private @Nullable SSLContext tls;

        private Builder() {}

        /**
         * Sets the address of the API server. It needs a {@link #namespace} too.
         *
         * @param value such as {@code https://10.0.0.1:6443}, or the {@code http://} address of {@code kubectl proxy}
         * @return this builder
         * @throws IllegalArgumentException if the value is no such address
         */
        public Builder url(String value) {
            String rule = "url must be https://HOST:PORT or http://HOST:PORT, without a login";
            URI uri = TypedInput.parseAddress(value, URI::create, rule);
            if (uri.getHost() == null || !uri.toString().matches("https?://[^/@?#]+(/[^?#]*)?")) {
                throw new IllegalArgumentException(rule);
            }
            url = uri.toString().replaceFirst("/$", "");
            return this;
        }

        /**
         * Sets the namespace of the Leases.
         *
         * @param value the name of an existing namespace
         * @return this builder
         */
        public Builder namespace(String value) {
            namespace = Objects.requireNonNull(value, "namespace");
            return this;
        }

        /**
         * Sets a bearer token that never changes, in place of a {@link #tokenFile}.
         *
         * @param value the token
         * @return this builder
         */
        public Builder token(String value) {
            token = TypedInput.strip(value)::toString;
            return this;
        }

        /**
         * Sets the file of the bearer token. Each request reads it, so the token can rotate.
         *
         * @param file the file
         * @return this builder
         * @throws IllegalArgumentException if the file cannot be read
         */
        public Builder tokenFile(Path file) {
            token = rotating(file);
            return this;
        }

        /**
         * Sets the authorities that may sign the server's certificate. The default outside a pod is the JVM's.
         *
         * @param file the certificates in PEM, which are read now
         * @return this builder
         * @throws IllegalArgumentException if the file cannot be read, or has no certificate
         */
        public Builder caFile(Path file) {
            return sslContext(AccountFiles.trusting(file));
        }

        /**
         * Sets the context of TLS in place of a {@link #caFile}, for example to log in with a client certificate.
         *
         * @param value the context
         * @return this builder
         */
        public Builder sslContext(SSLContext value) {
            tls = Objects.requireNonNull(value, "sslContext");
            return this;
        }

        /**
         * Sets the start of the holder that {@code kubectl get lease} shows. It need not be unique.
         *
         * @param value the text; by default the variable {@code HOSTNAME}, which is the pod's name
         * @return this builder
         */
        public Builder identity(String value) {
            identity = Objects.requireNonNull(value, "identity");
            return this;
        }

        /**
         * Sets how long a request may take. After that, the backend replaces its connections.
         *
         * @param value from 1 ms to 1 day; 5 s by default
         * @return this builder
         * @throws IllegalArgumentException if the value is out of range
         */
        public Builder replyTimeout(Duration value) {
            replyTimeout = Checks.inRange("replyTimeout", value, Duration.ofMillis(1), Duration.ofDays(1));
            return this;
        }

        /**
         * Sets whether the timestamps of a Lease can prove that it has expired; see {@link RecordLockBackend}.
         *
         * @param value true by default. With false, clock skew never makes this backend take a held lock, but a
         *     process that tries once cannot take an expired one
         * @return this builder
         */
        public Builder trustRecordAge(boolean value) {
            trustRecordAge = value;
            return this;
        }

        /**
         * Replaces the pod that this process runs in, for a test or an unusual mount.
         *
         * @param environment the variables, with {@code KUBERNETES_SERVICE_HOST} and {@code KUBERNETES_SERVICE_PORT}
         * @param serviceAccount the folder with {@code token}, {@code ca.crt} and {@code namespace}
         * @return this builder
         */
        public Builder pod(Map<String, String> environment, Path serviceAccount) {
            variables = Map.copyOf(environment);
            account = Objects.requireNonNull(serviceAccount, "serviceAccount");
            return this;
        }

        /**
         * Creates the backend. Without a {@link #url}, reads the pod's files. Sends no request.
         *
         * @return the backend
         * @throws IllegalArgumentException if a setting is missing or invalid, or a token would travel without TLS
         */
        public KubernetesLockBackend build() {
            if (url == null) {
                return build(
                        urlOfPod(),
                        namespace != null ? namespace : AccountFiles.text(account.resolve("namespace")),
                        tls != null ? tls : AccountFiles.trusting(account.resolve("ca.crt")),
                        token != null ? token : rotating(account.resolve("token")));
            }
            if (url.startsWith("http:") && (token != null || tls != null)) {
                throw new IllegalArgumentException("a token or a certificate needs https://, but the url was " + url);
            }
            return build(url, namespace != null ? namespace : "", tls, token != null ? token : () -> "");
        }

        private KubernetesLockBackend build(
                String server, String space, @Nullable SSLContext context, Supplier<String> bearer) {
            if (!LeaseNames.isNamespace(space)) {
                throw new IllegalArgumentException(
                        "namespace must have 1 to 63 of a-z, 0-9 and inner hyphens, but was " + Texts.quoted(space));
            }
            Scheduler timer = Schedulers.parallel();
            LeaseApi api = new LeaseApi(new Connections(server, context, bearer, replyTimeout, timer), space, timer);
            String instance = identity != null ? identity : variables.getOrDefault("HOSTNAME", "reactive-lock");
            return new KubernetesLockBackend(api, new LeaseStore(api, instance, trustRecordAge));
        }

        private String urlOfPod() {
            String host = variables.getOrDefault("KUBERNETES_SERVICE_HOST", "");
            if (host.isEmpty()) {
                throw new IllegalArgumentException(
                        "KUBERNETES_SERVICE_HOST is not set; outside a pod, give the url and the namespace");
            }
            String port = variables.getOrDefault("KUBERNETES_SERVICE_PORT", "443");
            return "https://" + (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
        }

        /** Reads the file once now, so that a wrong path fails at the start. */
        private static Supplier<String> rotating(Path file) {
            AccountFiles.text(file);
            return () -> AccountFiles.text(file);
        }
    }
}
