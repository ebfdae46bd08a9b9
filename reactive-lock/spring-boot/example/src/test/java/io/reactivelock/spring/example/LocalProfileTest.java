package io.reactivelock.spring.example;

import org.springframework.test.context.ActiveProfiles;

@ActiveProfiles("local")
class LocalProfileTest extends ProfileContract {}
