package io.reactivelock.spring.actuate;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.polling;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.LockedJob;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.security.Principal;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

class LocksEndpointTest {
    private static final LocksEndpointProperties SHOW_ALWAYS =
            new LocksEndpointProperties(Show.ALWAYS, Set.of(), false);

    private final LockActivity activity = new LockActivity(Schedulers.parallel());
    private final LockClient locks = LockClient.create(
            InMemoryLockBackend.create(), LockClientOptions.defaults().observer(activity));

    private record Caller(Principal getPrincipal, Set<String> roles) implements SecurityContext {
        static Caller inRoles(String... roles) {
            return new Caller(() -> "ann", Set.of(roles));
        }

        @Override
        public Principal getPrincipal() {
            return getPrincipal;
        }

        @Override
        public boolean isUserInRole(String role) {
            return roles.contains(role);
        }
    }

    @BeforeEach
    void lock() {
        locks.acquire(LockRequest.of("item/42")).block(PATIENCE);
    }

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
    }

    private LocksEndpoint showing(Show showValues, String... roles) {
        LocksEndpointProperties properties = new LocksEndpointProperties(showValues, Set.of(roles), false);
        return new LocksEndpoint(activity, locks, List::of, List.of(), properties);
    }

    private static String name(LocksEndpoint endpoint, SecurityContext caller) {
        return endpoint.locks(caller).locks().get(0).name();
    }

    @Test
    void masksNames() {
        assertThat(name(showing(Show.NEVER), Caller.inRoles("admin"))).isEqualTo("******");
        assertThat(name(showing(Show.ALWAYS), SecurityContext.NONE)).isEqualTo("item/42");
    }

    @Test
    void showsNamesOnlyToAuthorizedCallers() {
        assertThat(name(showing(Show.WHEN_AUTHORIZED), SecurityContext.NONE)).isEqualTo("******");
        assertThat(name(showing(Show.WHEN_AUTHORIZED), Caller.inRoles())).isEqualTo("item/42");
        assertThat(name(showing(Show.WHEN_AUTHORIZED, "admin"), Caller.inRoles("user")))
                .isEqualTo("******");
        assertThat(name(showing(Show.WHEN_AUTHORIZED, "admin"), Caller.inRoles("admin")))
                .isEqualTo("item/42");
    }

    @Test
    void confirmsNoGuessOfAMaskedName() {
        LocksEndpoint sanitized =
                new LocksEndpoint(activity, locks, List::of, List.of(data -> data.withSanitizedValue()), SHOW_ALWAYS);

        for (var endpoint : List.of(showing(Show.NEVER), sanitized)) {
            assertThat(List.of("42", "43"))
                    .map(id -> endpoint.lock(SecurityContext.NONE, "item", id).getStatus())
                    .containsOnly(403);
        }
    }

    @Test
    void findsALockByTheSegmentsOfItsName() {
        WebEndpointResponse<LocksEndpoint.LockDescriptor> found =
                showing(Show.ALWAYS).lock(SecurityContext.NONE, "item", "42");

        assertThat(found.getStatus()).isEqualTo(200);
        LocksEndpoint.LockDescriptor lock = Objects.requireNonNull(found.getBody());
        assertThat(lock.name()).isEqualTo("item/42");
        assertThat(lock.locks()).hasSize(1);
        assertThat(showing(Show.ALWAYS).lock(SecurityContext.NONE, "item").getStatus())
                .isEqualTo(404);
    }

    @Test
    void showsTheLastRunOfAJobOnAnotherInstance() {
        LockRequest request = LockRequest.of("job:report");
        Disposable schedule = LockedJob.create(locks, request, "pod-1")
                .every(Duration.ofDays(365), lease -> Mono.empty())
                .subscribe();
        LockedJob.create(locks, request, "pod-2")
                .skipIfHeld(lease -> Mono.empty())
                .block(PATIENCE);

        assertThat(readJob(Show.ALWAYS))
                .extracting("name", "lastRun.instance", "lastRun.outcome")
                .containsExactly("job:report", "pod-2", "SUCCEEDED");
        assertThat(readJob(Show.NEVER))
                .extracting("name", "lastRun.instance", "lastRun.outcome")
                .containsExactly("******", "******", "SUCCEEDED");
        schedule.dispose();
    }

    @Test
    void showsWhenAFailedRunIsRepeated() {
        LockedJob job = LockedJob.create(locks, LockRequest.of("job:report"), "pod-1");
        Disposable schedule =
                job.every(Duration.ofDays(365), lease -> Mono.empty()).subscribe();
        job.attempts(2)
                .oncePer(LocalDate.of(2020, 1, 1), lease -> Mono.error(new IllegalStateException("as planned")))
                .onErrorComplete()
                .block(PATIENCE);

        assertThat(readJob(Show.ALWAYS).lastRun())
                .returns("FAILED", LocksEndpoint.RunDescriptor::outcome)
                .returns(1, LocksEndpoint.RunDescriptor::attempt)
                .doesNotReturn(null, LocksEndpoint.RunDescriptor::nextAttempt);
        schedule.dispose();
    }

    private LocksEndpoint.JobDescriptor readJob(Show show) {
        return polling()
                .until(
                        () -> showing(show).locks(SecurityContext.NONE).jobs().get(0),
                        LocksEndpoint.JobDescriptor::lastRunKnown);
    }

    @Test
    void answersWhileTheStoreIsSilent() {
        LockClient cutOff = new DelegatingLockClient(locks) {
            @Override
            public Optional<LockNotes> notes() {
                return Optional.of(new LockNotes() {
                    @Override
                    public Mono<Boolean> write(String name, long token, String text, Duration kept) {
                        return Mono.never();
                    }

                    @Override
                    public Mono<LockNote> read(String name) {
                        return Mono.never();
                    }
                });
            }
        };
        Disposable schedule = LockedJob.create(cutOff, LockRequest.of("job:report"), "pod-1")
                .every(Duration.ofDays(365), lease -> Mono.empty())
                .subscribe();

        assertThat(new LocksEndpoint(activity, cutOff, List::of, List.of(), SHOW_ALWAYS)
                        .locks(SecurityContext.NONE)
                        .jobs())
                .containsExactly(new LocksEndpoint.JobDescriptor("job:report", "job", false, null));
        schedule.dispose();
    }
}
