# shellcheck shell=bash disable=SC2034 # steps.sh reads $reports and $since
# Divides .ci/nightly into parts, and remembers those that have passed. Needs steps.sh, and a function run_part NAME.
parts_file=.ci/nightly-parts.txt

reject() {
  echo "$1" >&2
  exit 2
}

# checkout_files [PATH...], including new files and excluding deleted ones
checkout_files() {
  comm -23 <(git ls-files --cached --others --exclude-standard -- "$@" | sort -u) <(git ls-files --deleted | sort)
}

all_parts() {
  awk '/^[a-z]/ && !seen[$1]++ { print $1 }' "$parts_file"
}

# Keeps the paths of the input that belong to a part, or to none if the name is empty: in_part NAME
in_part() {
  awk -v wanted="$1" '
    NR == FNR { if (/^[a-z]/) for (i = 2; i <= NF; i++) part[$i] = $1; next }
    { path = $0; while (!(path in part) && sub(/\/[^\/]*$/, "", path)) {} }
    (path in part ? part[path] : "") == wanted
  ' "$parts_file" -
}

check_parts() {
  local path
  while read -r path; do
    [ -e "$path" ] || reject "$parts_file names $path, which does not exist."
  done < <(awk '/^[a-z]/ { for (i = 2; i <= NF; i++) print $i }' "$parts_file")
  while read -r path; do
    grep -q '<modules>' "$path" || reject "The module ${path%/pom.xml} belongs to no part. Add it to $parts_file."
  done < <(checkout_files '*/pom.xml' | in_part '')
}

# Prints a hash of everything that a result depends on, or fails if there are uncommitted changes: run_id OPTIONS
run_id() {
  local changes
  changes=$(git status --porcelain --untracked-files=normal) && [ -z "$changes" ] || return 1
  {
    git rev-parse HEAD
    echo "$1"
    echo "$environment"
    "${JAVA_HOME:+$JAVA_HOME/bin/}java" -version 2>&1
  } | git hash-object --stdin
}

# Runs a part, and saves its reports, because any later build can replace them: try_part NAME FOLDER
try_part() {
  local began=$SECONDS known=${#problems[@]} counts outcome=passed
  rm -rf "$2"
  mkdir -p "$2/reports"
  touch "$2/started"
  run_part "$1"
  find . \( -path ./target -o -name .git -o -name node_modules \) -prune -o -newer "$2/started" -type f \
    \( -path '*/surefire-reports/TEST-*.xml' -o -path '*/surefire-reports/*-output.txt' \) \
    -exec cp --parents -t "$2/reports" {} +
  counts=$(reports=$2/reports summary report | tail -n 1) || true
  if [ ${#problems[@]} -gt "$known" ] || [[ $counts != *' passed, 0 failed, '* ]]; then
    outcome=failed
    problems+=("the part $1")
  fi
  echo "The part $1 $outcome in $(((SECONDS - began) / 60)) min $(((SECONDS - began) % 60)) s." >"$2/result"
  cat "$2/result"
}

# Runs the parts that have not passed yet, and exits with the summary of all of them: run_parts OPTIONS NAME...
run_parts() {
  local environment id state name known before
  # The parts export their servers, so the user's variables are read only once.
  environment=$(env | grep -E '^(REACTIVELOCK_|MAVEN_|JAVA_|JDK_JAVA_)' | sort || true)
  if ! id=$(run_id "$1"); then
    echo "The checkout has uncommitted changes, so no part is skipped or remembered."
    id=uncommitted
  fi
  state=target/nightly/$id

  for name in "${@:2}"; do
    if [ -f "$state/$name/passed" ] && [ "$(run_id "$1")" = "$id" ]; then
      echo "The part $name has already passed. Delete $state/$name to repeat it."
      continue
    fi
    echo "Part $name, after $SECONDS s"
    known=${#problems[@]}
    before=$(run_id "$1") || true
    try_part "$name" "$state/$name"
    if [ ${#problems[@]} -eq "$known" ] && [ "$before" = "$id" ] && [ "$(run_id "$1")" = "$id" ]; then
      touch "$state/$name/passed"
    fi
  done

  # The copies are new, so the summary also counts the parts that passed before this run.
  reports=$state/all
  rm -rf "$reports"
  mkdir "$reports"
  echo
  for name in "${@:2}"; do
    cp -r "$state/$name/reports/." "$reports"
    cat "$state/$name/result"
  done
  echo "The nightly tests took $SECONDS s."
  # The summary rejects a run without reports, which these two parts never write.
  if [ ${#problems[@]} -eq 0 ] && ! printf '%s\n' "${@:2}" | grep -qvxE 'delayed|release'; then exit; fi
  finish
}
