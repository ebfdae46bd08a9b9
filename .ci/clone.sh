# shellcheck shell=bash
# Shared by .ci/readme and .ci/release. Clones the last commit into $clone, and gives Maven a repository that lacks our
# group. Both are in $work, which is deleted on exit.
shopt -s nullglob
checkout=$PWD
work=$(mktemp -d)
clone=$work/clone
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM

[ -z "$(git status --porcelain)" ] || echo "Warning: this step tests the last commit, without your uncommitted changes."
git -c advice.detachedHead=false clone --quiet --depth 1 "file://$checkout" "$clone"

# Links save the downloads. Our own group has no link, so an earlier install neither helps nor is changed.
libraries=$HOME/.m2/repository
mkdir -p "$work/repository/io"
for group in "$libraries"/* "$libraries"/io/*; do
  name=${group#"$libraries"/}
  [ "$name" = io ] || [ "$name" = io/reactivelock ] || ln -s "$group" "$work/repository/$name"
done
export MAVEN_OPTS="${MAVEN_OPTS:-} -Dmaven.repo.local=$work/repository"
unset "${!REACTIVELOCK_@}"

# Prints a page's first shell block that contains a text: commands PAGE TEXT
commands() {
  awk -v page="$1" -v text="$2" '
    inside && $0 == "```" { inside = 0; if (index(code, text)) { printf "%s", code; found = 1; exit } }
    inside { code = code $0 "\n" }
    $0 == "```sh" { inside = 1; code = "" }
    END { if (!found) { print page " has no shell block with " text > "/dev/stderr"; exit 1 } }
  ' "$clone/$1"
}

# Runs the README's example project outside the clone: run_example [MAVEN OPTION FOR THE TEST SERVERS...]
run_example() {
  local example
  cd "$clone" || exit
  # The servers have their own class path, so that their libraries cannot hide one that the example lacks.
  ./mvnw -q -pl reactive-lock/test-servers dependency:build-classpath "-Dmdep.outputFile=$work/class-path" "$@"
  example=$(commands README.md docs/example)
  mkdir "$work/project"
  cp -r --parents docs/example mvnw .mvn/wrapper "$work/project"
  cd "$work/project" || exit
  echo "README, after $SECONDS s: $example"
  "${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp "$clone/reactive-lock/test-servers/target/classes:$(cat "$work/class-path")" \
    "$clone/.ci/WithServers.java" timeout 600 sh -c "$example" </dev/null | tee "$work/output"
  grep -q 'Sold: 1$' "$work/output" || {
    echo 'The example must print "Sold: 1".' >&2
    exit 1
  }
}
