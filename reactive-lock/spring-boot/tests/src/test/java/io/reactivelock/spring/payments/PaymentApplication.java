package io.reactivelock.spring.payments;

import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;

/** The payment service. It needs the standard settings {@code spring.r2dbc}, and no lock store. */
@SpringBootApplication(proxyBeanMethods = false)
class PaymentApplication {
    public static void main(String[] args) {
        start(args);
    }

    static ConfigurableApplicationContext start(String... args) {
        SpringApplication application = new SpringApplication(PaymentApplication.class);
        // The shop on the same class path owns application.yml.
        application.setDefaultProperties(Map.of("spring.config.name", "payments"));
        return application.run(args);
    }
}
