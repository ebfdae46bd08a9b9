package io.reactivelock.shared.internal.bytecode;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.util.Optional;

/**
 * Reads class files through their class loader, which also finds them in nested jars. A method's <em>signature</em> is
 * its name followed by its descriptor.
 */
public final class ClassFiles {
    private ClassFiles() {}

    /** Returns nothing for a class without a file, such as a generated class or any class in a native image. */
    public static Optional<ClassModel> read(Class<?> type) {
        return read(internalName(type), type);
    }

    /** Reads a class that is visible to another one, without loading it. */
    public static Optional<ClassModel> read(String internalName, Class<?> user) {
        try (InputStream file = user.getResourceAsStream("/" + internalName + ".class")) {
            return file == null ? Optional.empty() : Optional.of(ClassFile.of().parse(file.readAllBytes()));
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot read the class file of " + internalName, e);
        }
    }

    public static String internalName(Class<?> type) {
        return type.getName().replace('.', '/');
    }

    public static String signature(Method method) {
        MethodType type = MethodType.methodType(method.getReturnType(), method.getParameterTypes());
        return method.getName() + type.descriptorString();
    }

    public static String signature(MethodModel method) {
        return method.methodName().stringValue() + method.methodType().stringValue();
    }

    public static String signature(InvokeInstruction call) {
        return call.name().stringValue() + call.type().stringValue();
    }
}
