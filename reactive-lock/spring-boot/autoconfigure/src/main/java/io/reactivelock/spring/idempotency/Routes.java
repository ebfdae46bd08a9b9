package io.reactivelock.spring.idempotency;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.io.Resource;
import org.springframework.web.reactive.HandlerMapping;
import org.springframework.web.reactive.function.server.HandlerFunction;
import org.springframework.web.reactive.function.server.RequestPredicate;
import org.springframework.web.reactive.function.server.RouterFunction;
import org.springframework.web.reactive.function.server.RouterFunctions;
import org.springframework.web.reactive.function.server.ServerRequest;
import org.springframework.web.reactive.function.server.support.RouterFunctionMapping;
import org.springframework.web.reactive.handler.AbstractUrlHandlerMapping;
import org.springframework.web.reactive.resource.ResourceWebHandler;
import org.springframework.web.reactive.result.method.RequestMappingInfoHandlerMapping;
import org.springframework.web.util.pattern.PathPattern;
import reactor.core.publisher.Mono;

/** Finds path patterns that match no route. A mapping or a predicate that it cannot read may serve any path. */
final class Routes {
    private static final Pattern PATH = Pattern.compile("(?<![^\\s(])/[^\\s()]*+");
    private static final Pattern KNOWN_MAPPING =
            Pattern.compile("org\\.springframework\\.(web|boot)\\.|io\\.reactivelock\\.spring\\.actuate\\.");
    private static final String ANY = "/**";

    private Routes() {}

    static List<String> withoutRoute(ListableBeanFactory beans, List<PathPattern> patterns) {
        List<String> routes = new ArrayList<>();
        PathCollector collector = new PathCollector(routes, new ArrayDeque<>());
        for (HandlerMapping mapping : beans.getBeansOfType(HandlerMapping.class).values()) {
            if (mapping instanceof RequestMappingInfoHandlerMapping controllers) {
                controllers.getHandlerMethods().keySet().stream()
                        .flatMap(info -> info.getPatternsCondition().getPatterns().stream())
                        .forEach(route -> routes.add(route.getPatternString()));
            } else if (mapping instanceof AbstractUrlHandlerMapping urls) {
                urls.getHandlerMap().entrySet().stream()
                        .filter(route -> !(route.getValue() instanceof ResourceWebHandler))
                        .forEach(route -> routes.add(route.getKey().getPatternString()));
            } else if (mapping instanceof RouterFunctionMapping routers) {
                Optional.ofNullable(routers.getRouterFunction()).ifPresent(router -> router.accept(collector));
            } else if (!KNOWN_MAPPING.matcher(mapping.getClass().getName()).lookingAt()) {
                routes.add(ANY);
            }
        }
        for (RouterFunction<?> router :
                beans.getBeansOfType(RouterFunction.class).values()) {
            router.accept(collector);
        }
        return patterns.stream()
                .map(PathPattern::getPatternString)
                .filter(pattern -> routes.stream().noneMatch(route -> canOverlap(pattern, route)))
                .toList();
    }

    private static boolean canOverlap(String pattern, String route) {
        String[] ours = pattern.split("/", -1);
        String[] theirs = route.split("/", -1);
        for (int i = 0; i < Math.max(ours.length, theirs.length); i++) {
            if (isRest(ours, i) || isRest(theirs, i)) {
                return true;
            }
            if (i == ours.length || i == theirs.length) {
                return false;
            }
            if (!ours[i].equalsIgnoreCase(theirs[i]) && !(ours[i] + theirs[i]).matches(".*[{*?].*")) {
                return false;
            }
        }
        return true;
    }

    private static boolean isRest(String[] segments, int index) {
        return index < segments.length && (segments[index].equals("**") || segments[index].startsWith("{*"));
    }

    /** A predicate shows its paths only in its text. Each of them can be the prefix of nested routes. */
    private record PathCollector(List<String> routes, Deque<String> enclosing) implements RouterFunctions.Visitor {
        @Override
        public void startNested(RequestPredicate predicate) {
            enclosing.push(predicate.toString());
        }

        @Override
        public void endNested(RequestPredicate predicate) {
            enclosing.pop();
        }

        @Override
        public void route(RequestPredicate predicate, HandlerFunction<?> handler) {
            List<String> paths = PATH.matcher(predicate + " " + String.join(" ", enclosing))
                    .results()
                    .map(path -> path.group().replaceAll("/$", "") + ANY)
                    .toList();
            routes.addAll(paths.isEmpty() ? List.of(ANY) : paths);
        }

        @Override
        public void unknown(RouterFunction<?> router) {
            routes.add(ANY);
        }

        @Override
        public void resources(Function<ServerRequest, Mono<Resource>> lookup) {}

        @Override
        public void attributes(Map<String, Object> attributes) {}
    }
}
