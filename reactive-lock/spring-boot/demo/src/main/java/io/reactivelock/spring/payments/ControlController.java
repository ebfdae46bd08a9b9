package io.reactivelock.spring.payments;

import io.reactivelock.spring.payments.PaymentController.Charge;
import io.reactivelock.spring.payments.PaymentController.Payment;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;

/** The demo's control: the same charge on a path that the filter does not cover. */
@RestController
@ConditionalOnBooleanProperty(ControlController.PROPERTY)
class ControlController {
    static final String PROPERTY = "payments.control";
    static final String PATH = "/control/charges";

    private final PaymentController payments;

    ControlController(PaymentController payments) {
        this.payments = payments;
    }

    @PostMapping(PATH)
    Mono<ResponseEntity<Charge>> charge(@RequestBody Payment payment) {
        return payments.charge(payment);
    }
}
