package io.reactivelock.testkit;

import java.util.Optional;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/** Gives a client test a plain {@link Scene}, and closes it before the test class can stop its server. */
final class SceneExtension implements ParameterResolver, AfterTestExecutionCallback {
    private static final Namespace NAMESPACE = Namespace.create(SceneExtension.class);

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext test) {
        return parameter.getParameter().getType() == Scene.class;
    }

    @Override
    public Scene resolveParameter(ParameterContext parameter, ExtensionContext test) {
        Scene scene = new Scene((LockSubjectSource) test.getRequiredTestInstance());
        test.getStore(NAMESPACE).put(Scene.class, scene);
        return scene;
    }

    @Override
    public void afterTestExecution(ExtensionContext test) {
        Optional.ofNullable(test.getStore(NAMESPACE).remove(Scene.class, Scene.class))
                .ifPresent(Scene::close);
    }
}
