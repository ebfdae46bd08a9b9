package reactivecodes;

import io.reactivelock.spring.Locked;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.cache.autoconfigure.CacheManagerCustomizer;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.stereotype.Service;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;
import shop.Scenario;
import shop.Site;

/** Caffeine is the only store of a one-time code, and of a counter that a failed call advances. */
@SpringBootApplication
@EnableCaching
class ReactiveCodes implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.database().execute("CREATE TABLE login (name text)");
        site.start("spring.cache.type=caffeine");
        site.post("/ann/codes", "200 4711");
        site.post("/ann/logins/4711", "200 welcome");
        site.post("/ann/logins/4711", "401 wrong code");
        site.post("/bob/logins/1", "401 wrong code");
        site.post("/bob/logins/2", "401 wrong code");
        site.post("/bob/logins/3", "401 blocked");
    }

    /** Spring caches a Mono only in an asynchronous cache. */
    @Bean
    CacheManagerCustomizer<CaffeineCacheManager> asynchronousCaches() {
        return manager -> manager.setAsyncCacheMode(true);
    }
}

@Service
class Codes {
    @CachePut("codes")
    public Mono<String> issue(String user) {
        return Mono.just("4711");
    }

    @Cacheable("codes")
    public Mono<String> current(String user) {
        return Mono.just("none");
    }

    @CacheEvict("codes")
    public Mono<Void> revoke(String user) {
        return Mono.empty();
    }

    @Cacheable("failures")
    public Mono<Integer> failures(String user) {
        return Mono.just(0);
    }

    @CachePut(cacheNames = "failures", key = "#user")
    public Mono<Integer> setFailures(String user, int count) {
        return Mono.just(count);
    }
}

@RestController
class Logins {
    private final Codes codes;
    private final DatabaseClient sql;

    Logins(Codes codes, DatabaseClient sql) {
        this.codes = codes;
        this.sql = sql;
    }

    @PostMapping("/{user}/codes")
    Mono<String> issue(@PathVariable String user) {
        return codes.issue(user);
    }

    @PostMapping("/{user}/logins/{code}")
    @Locked("login:#{#user}")
    Mono<String> logIn(@PathVariable String user, @PathVariable String code) {
        return codes.failures(user)
                .filter(failures -> failures < 2)
                .switchIfEmpty(Mono.error(new SecurityException("blocked")))
                .flatMap(failures -> codes.current(user)
                        .flatMap(current -> code.equals(current) ? accept(user) : reject(user, failures)));
    }

    private Mono<String> accept(String user) {
        return codes.revoke(user)
                .then(sql.sql("INSERT INTO login VALUES (:name)").bind("name", user).then())
                .thenReturn("welcome");
    }

    private Mono<String> reject(String user, int failures) {
        return codes.setFailures(user, failures + 1).then(Mono.error(new SecurityException("wrong code")));
    }

    @ExceptionHandler
    ResponseEntity<String> refuse(SecurityException e) {
        return ResponseEntity.status(HttpStatus.UNAUTHORIZED).body(e.getMessage());
    }
}
