package io.reactivelock.spring.idempotency;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.web.reactive.function.server.RouterFunction;
import org.springframework.web.reactive.result.method.RequestMappingInfoHandlerMapping;
import org.springframework.web.util.pattern.PathPattern;

/** Finds path patterns that match no route. It can miss some, because a router function can be arbitrary code. */
final class Routes {
    private static final Pattern PATH = Pattern.compile("/[^\\s()]*+");

    private Routes() {}

    static List<String> withoutRoute(ListableBeanFactory beans, List<PathPattern> patterns) {
        List<String> routes = new ArrayList<>();
        for (var mapping :
                beans.getBeansOfType(RequestMappingInfoHandlerMapping.class).values()) {
            mapping.getHandlerMethods().keySet().stream()
                    .flatMap(info -> info.getPatternsCondition().getPatterns().stream())
                    .forEach(route -> routes.add(route.getPatternString()));
        }
        // each path of a router function can be the prefix of nested routes
        for (Object router : beans.getBeansOfType(RouterFunction.class).values()) {
            PATH.matcher(router.toString())
                    .results()
                    .map(MatchResult::group)
                    .forEach(path -> routes.add(path.replaceAll("/$", "") + "/**"));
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
}
