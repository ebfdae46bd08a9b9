package io.reactivelock.quarkus.internal;

import io.reactivelock.shared.internal.bytecode.ClassFiles;
import jakarta.enterprise.inject.Produces;
import jakarta.enterprise.inject.build.compatible.spi.ClassConfig;
import jakarta.enterprise.inject.build.compatible.spi.MethodConfig;
import java.lang.classfile.instruction.InvokeInstruction;
import java.util.Set;
import java.util.stream.Stream;

/** Puts {@link TransactionSessions} and {@link RequestSessions} in the way of Quarkus's lookups of a session. */
final class SessionHooks {
    private static final String ORM = "io.quarkus.hibernate.orm.runtime.";
    private static final String REGISTRY = "jakarta.transaction.TransactionSynchronizationRegistry";

    private boolean hasOrmBeans;
    private boolean wrapsRegistry;
    private boolean interceptsRequests;

    void install(ClassConfig type) {
        String name = type.info().name();
        hasOrmBeans |= name.startsWith(ORM);
        if (name.startsWith("io.quarkus.narayana.jta.")) {
            for (MethodConfig method : type.methods()) {
                if (method.info().hasAnnotation(Produces.class)
                        && LockedExtension.declarations(method.info().returnType())
                                .limit(1)
                                .anyMatch(produced -> produced.name().equals(REGISTRY))) {
                    method.addAnnotation(TransactionSessions.Original.class);
                    wrapsRegistry = true;
                }
            }
        } else if (name.startsWith(ORM + "RequestScoped")) {
            for (MethodConfig method : type.methods()) {
                if (method.info().name().equals("getOrCreateSession")) {
                    method.addAnnotation(RequestSessions.Lookup.class);
                    interceptsRequests = true;
                }
            }
        }
    }

    /** Returns whether this version of Quarkus can hand out a session that the hooks do not see. */
    boolean areIncomplete() {
        return hasOrmBeans
                && !(wrapsRegistry
                        && interceptsRequests
                        && Stream.of("TransactionScopedSession", "TransactionScopedStatelessSession")
                                .allMatch(name -> usesRegistry(ORM + "session." + name)));
    }

    /** Returns whether a class keeps resources in JTA's registry. */
    static boolean usesRegistry(String className) {
        return ClassFiles.read(className.replace('.', '/'), SessionHooks.class).stream()
                .flatMap(file -> file.methods().stream())
                .flatMap(method -> method.code().stream())
                .flatMap(code -> code.elementStream())
                .flatMap(element -> element instanceof InvokeInstruction call
                                && call.owner().asInternalName().equals(REGISTRY.replace('.', '/'))
                        ? Stream.of(call.name().stringValue())
                        : Stream.empty())
                .toList()
                .containsAll(Set.of("getResource", "putResource"));
    }
}
