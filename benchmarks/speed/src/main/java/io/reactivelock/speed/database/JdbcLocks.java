package io.reactivelock.speed.database;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.jdbc.JdbcLockBackend;
import io.reactivelock.speed.subject.JdbcRivals;
import io.reactivelock.speed.subject.MeasuredLock;
import io.reactivelock.speed.subject.ReactiveLock;
import io.reactivelock.speed.subject.ShedLock;
import io.reactivelock.speed.subject.SpringIntegration;
import io.reactivelock.speed.subject.Subject;
import java.net.URI;
import org.springframework.jdbc.core.JdbcTemplate;

/** The locks on JDBC, with a pool for one client. */
final class JdbcLocks {
    private final HikariDataSource connections;

    JdbcLocks(String url) {
        URI server = URI.create(url.substring("r2dbc:".length()));
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl("jdbc:postgresql://" + server.getHost() + ":" + server.getPort() + server.getPath());
        config.setUsername(server.getUserInfo());
        config.setMaximumPoolSize(DatabaseLock.CONNECTIONS);
        this.connections = new HikariDataSource(config);
        JdbcRivals.POSTGRES_TABLES.forEach(new JdbcTemplate(connections)::execute);
    }

    MeasuredLock reactiveLock() {
        return new ReactiveLock(JdbcLockBackend.create(connections), Subject.LEASE_TIME, connections::close);
    }

    MeasuredLock springIntegration() {
        return SpringIntegration.on(JdbcRivals.springIntegration(connections), connections::close);
    }

    MeasuredLock shedLock() {
        return new ShedLock(JdbcRivals.shedLock(connections), Subject.LEASE_TIME, connections::close);
    }
}
