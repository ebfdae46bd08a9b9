package failingcontrol;

import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import shop.Scenario;
import shop.Site;

/** A control that fails alike in all runs, before it takes a lock or stores a row. */
@SpringBootApplication
class FailingControl implements Scenario {
    @Override
    public void play(Site site) throws Exception {
        site.start();
        site.post("/sales", "200 9");
    }
}

@RestController
class Sales {
    @PostMapping("/sales")
    ResponseEntity<String> sell() {
        return ResponseEntity.internalServerError().body("broken");
    }
}
