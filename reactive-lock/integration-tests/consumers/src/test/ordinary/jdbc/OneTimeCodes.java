package onetimecodes;

import io.reactivelock.spring.Locked;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import shop.Scenario;
import shop.Site;

/** Caffeine is the only store of a one-time code, and of a counter that a failed call advances. */
@SpringBootApplication
@EnableCaching
class OneTimeCodes implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.database().execute("CREATE TABLE login (name text)");
        site.start();
        site.post("/ann/codes", "200 4711");
        site.post("/ann/logins/4711", "200 welcome");
        site.post("/ann/logins/4711", "401 wrong code");
        site.post("/bob/logins/1", "401 wrong code");
        site.post("/bob/logins/2", "401 wrong code");
        site.post("/bob/logins/3", "401 blocked");
    }
}

@Service
class Codes {
    @CachePut("codes")
    public String issue(String user) {
        return "4711";
    }

    @Cacheable("codes")
    public String current(String user) {
        return "none";
    }

    @CacheEvict("codes")
    public void revoke(String user) {}

    @Cacheable("failures")
    public int failures(String user) {
        return 0;
    }

    @CachePut(cacheNames = "failures", key = "#user")
    public int setFailures(String user, int count) {
        return count;
    }
}

@RestController
class Logins {
    private final Codes codes;
    private final JdbcClient sql;

    Logins(Codes codes, JdbcClient sql) {
        this.codes = codes;
        this.sql = sql;
    }

    @PostMapping("/{user}/codes")
    String issue(@PathVariable String user) {
        return codes.issue(user);
    }

    @PostMapping("/{user}/logins/{code}")
    @Locked("login:#{#user}")
    String logIn(@PathVariable String user, @PathVariable String code) {
        int failures = codes.failures(user);
        if (failures >= 2) {
            throw new SecurityException("blocked");
        }
        if (!code.equals(codes.current(user))) {
            codes.setFailures(user, failures + 1);
            throw new SecurityException("wrong code");
        }
        codes.revoke(user);
        sql.sql("INSERT INTO login VALUES (?)").param(user).update();
        return "welcome";
    }

    @ExceptionHandler
    ResponseEntity<String> refuse(SecurityException e) {
        return ResponseEntity.status(HttpStatus.UNAUTHORIZED).body(e.getMessage());
    }
}
