package io.reactivelock.spring.example;

import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.data.annotation.Id;
import org.springframework.data.relational.core.mapping.Table;

/** An order, with a reference that the client chooses so that it can retry. */
@Table("orders")
record Order(@Id @Nullable Long id, UUID reference, String sku, boolean shipped) {}
