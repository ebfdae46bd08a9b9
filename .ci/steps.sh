# shellcheck shell=bash
# Shared by .ci/run and .ci/nightly. A step that fails is noted, and the summary repeats the note at the end.
since=$(date -u +%FT%TZ)
reports=.
problems=()
trap 'problems+=("to finish: the run was interrupted, and the counts are incomplete"); finish' INT TERM

# summary COMMAND [ARGUMENT...], of the reports below $reports, with the classes in $summary_classes
summary() {
  "${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp "${summary_classes:?}" io.reactivelock.summary.Main "$1" "$reports" "$since" \
    "${@:2}"
}

# Exports the executables of the servers: use_servers [SERVER...]
use_servers() {
  local servers line
  servers=$(.ci/fetch "$@") || problems+=("to fetch a server; the lines before the build say which, and target/fetch has the logs")
  while read -r line; do
    [ -z "$line" ] || export "${line?}"
  done <<<"$servers"
}

finish() {
  if [ ! -f "$summary_classes/io/reactivelock/summary/Main.class" ]; then
    printf '\nFAILED before the first test; the errors are above\n0 passed, 1 failed, 0 skipped\n'
    exit 1
  fi
  summary report "${problems[@]}"
  exit
}
