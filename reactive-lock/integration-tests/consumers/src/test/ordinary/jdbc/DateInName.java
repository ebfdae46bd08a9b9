package dateinname;

import io.reactivelock.spring.Locked;
import java.time.LocalDate;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import shop.Scenario;
import shop.Site;

/** The lock's name has a date. */
@SpringBootApplication
class DateInName implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.database().execute("CREATE TABLE booking (room int, day date, PRIMARY KEY (room, day))");
        site.start();
        site.post("/rooms/7/2030-05-01", "200 booked");
        site.post("/rooms/7/2030-05-01", "200 taken");
        site.post("/rooms/7/2030-05-02", "200 booked");
    }
}

@RestController
class Bookings {
    private final JdbcClient sql;

    Bookings(JdbcClient sql) {
        this.sql = sql;
    }

    @PostMapping("/rooms/{room}/{day}")
    @Locked("room:#{#room}:#{#day}")
    @Transactional
    String book(@PathVariable int room, @PathVariable LocalDate day) {
        int added = sql.sql("INSERT INTO booking VALUES (?, ?) ON CONFLICT DO NOTHING")
                .params(room, day)
                .update();
        return added == 1 ? "booked" : "taken";
    }
}
