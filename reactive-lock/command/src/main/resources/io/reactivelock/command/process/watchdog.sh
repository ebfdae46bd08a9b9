# Ends the processes of one program when the JVM cannot: at the end of its input, which means that the JVM is dead, or
# at a deadline, which means that the JVM is stopped. It also finds and signals these processes for the JVM. (O8)
#
# $1 is the id of the run. Each line of the input is a request, and gets one line as its reply.

trap '' HUP INT QUIT TERM TSTP TTIN TTOU USR1 USR2 PIPE
mark=RLOCK_RUN_$1=
program= born= known= stopped= timer= deadline=kept

# Prints "PID PARENT SESSION START" for each living process, and "PID" for each process that has the mark.
if [ -r /proc/self/stat ]; then
  table() {
    { grep -l -F "$mark" /proc/[0-9]*/environ; grep -a ') ' /proc/[0-9]*/stat /dev/null; } | awk '
      { split($0, path, "/") }
      /^\/proc\/[0-9]+\/environ$/ { print path[3]; next }
      { sub(/.*\) /, "") }
      NF >= 20 && ($1 !~ /[ZX]/ || $18 > 1) { print path[3], $2, $4, $20 }'
  }
  state() { read -r line <"/proc/$program/stat" && line=${line##*) }; }
  is_same() {
    line=
    while read -r part; do line=$part; done <"/proc/${1%:*}/stat"
    set -- "${1#*:}" ${line##*) }
    [ "${21}" = "$1" ]
  }
else
  table() { ps -A -o pid= -o ppid= -o pgid= -o stat= | awk '$4 !~ /Z/ { print $1, $2, $3, 0 }'; }
  state() { line=$(ps -o stat= -p "$program"); }
  is_same() { :; }
fi

# Sets $known to the program's processes, as PID:START. The start time tells a process from a later one with its pid.
scan() {
  found=$(table | awk -v program="$program" -v born="$born" -v known=" $known " '
    NF == 1 { ours[$1] = 1; next }
    { parent[$1] = $2; session[$1] = $3; start[$1] = $4; rows++ }
    END {
      reused = (program in start) && born != "" && start[program] != born
      for (p in start)
        if (index(known, " " p ":" start[p] " ") || (!reused && (p == program || session[p] == program))) ours[p] = 1
      do {
        more = 0
        for (p in start) if (!(p in ours) && (parent[p] in ours)) ours[p] = more = 1
      } while (more)
      for (p in ours) if (p in start) printf "%s:%s ", p, start[p]
      exit !rows
    }') && known=$found
}

signal_known() {
  for process in $known; do kill -s "$1" "${process%:*}"; done
}

stop_tree() {
  case "$stopped " in *" $1 "*) return ;; esac
  kill -s STOP "$1" || return
  stopped="$stopped $1"
  for file in /proc/"$1"/task/*/children; do
    children=
    read -r children <"$file"
    for child in $children; do stop_tree "$child"; done
  done
}

# Stops the program's group, the known processes and their descendants. It uses only builtins, because a scan can block
# on another process's memory, and a fork can fail. The last scan can be old, so a pid may have a new owner.
stop_known() {
  stopped=
  [ -z "$program" ] || kill -s STOP -- "-$program"
  for process in $known; do
    if is_same "$process"; then stop_tree "${process%:*}"; fi
  done
}

kill_stopped() {
  [ -z "$program" ] || kill -s KILL -- "-$program"
  [ -z "$stopped" ] || kill -s KILL $stopped
}

# Stops the processes before it kills them, so that none can fork or lose its parent unseen.
kill_all() {
  stop_known
  for round in 1 2 3 4 5; do
    before=$known
    scan || break
    stop_known
    [ "$known" != "$before" ] || break
  done
  kill_stopped
}

# The pid of the exited program is free for another process once its group and its session are empty.
forget_program() {
  [ -z "$program" ] || kill -0 -- "-$program" ||
    table | awk -v program="$program" '$3 == program { used = 1 } END { exit NR && !used }' || program=
}

count() {
  set -- $known
  echo $#
}

# Replaces the timer. A timer that has fired finishes its work, and exits with 0. A timer that cannot
# fork fires at once.
arm() {
  old=$timer
  (
    sleeper=
    trap 'trap - EXIT; kill -s KILL $sleeper; wait; exit 1' ALRM
    trap 'stop_known; kill_stopped; exit 0' EXIT
    sleep "$1" &
    sleeper=$!
    wait $sleeper
    trap '' ALRM
    kill -0 $$ && kill_all
    trap - EXIT
    exit 0
  ) >/dev/null &
  timer=$!
  [ -z "$old" ] || disarm "$old"
}

disarm() {
  kill -s ALRM "$1"
  if wait "$1"; then deadline=missed; fi
}

# The program's shell has stopped itself, or is about to.
adopt() {
  program=$1
  scan || return
  for process in $known; do
    [ "${process%:*}" != "$program" ] || born=${process#*:}
  done
}

resume() {
  while state; do
    case $line in
      [Tt]*) kill -s CONT "$program"; return ;;
      [ZX]*) return ;;
    esac
    sleep 0.005
  done
}

finish() {
  trap - EXIT
  [ -z "$timer" ] || disarm "$timer"
  exit 0
}

# A shell exits when it cannot fork, as at a limit on processes.
trap 'stop_known; kill_stopped; finish' EXIT

while read -r request value; do
  case $request in
    adopt) adopt "$value" && echo ok || echo failed ;;
    deadline) arm "$value"; echo $deadline ;;
    resume) resume; echo ok ;;
    signal) kill -s "$value" "$program"; echo ok ;;
    signal-group) [ -z "$program" ] || kill -s "$value" -- "-$program"; echo ok ;;
    signal-all) scan && { signal_known "$value"; count; } || echo failed ;;
    leftovers) scan && { [ -z "$known" ] || forget_program; echo "$known"; } || echo failed ;;
    kill-all) kill_all; echo ok ;;
    done) finish ;;
  esac
done

kill_all
finish
