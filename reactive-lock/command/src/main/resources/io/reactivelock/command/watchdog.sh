# Ends the processes of one program when the JVM cannot: at the end of its input, which means that the JVM is dead, or
# at a deadline, which means that the JVM is stopped. It also finds and signals these processes for the JVM. (O8)
#
# $1 is the id of the run. Each line of the input is a request, and gets one line as its reply.

trap '' HUP INT QUIT TERM TSTP TTIN TTOU USR1 USR2 PIPE
mark=RLOCK_RUN_$1=
program= born= known= timer= deadline=kept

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
else
  table() { ps -A -o pid= -o ppid= -o pgid= -o stat= | awk '$4 !~ /Z/ { print $1, $2, $3, 0 }'; }
  state() { line=$(ps -o stat= -p "$program"); }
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

# Stops the processes before it kills them, so that none can fork or lose its parent unseen.
kill_all() {
  [ -z "$program" ] || kill -s STOP -- "-$program"
  for round in 1 2 3 4 5; do
    before=$known
    scan || break
    signal_known STOP
    [ "$known" != "$before" ] || break
  done
  [ -z "$program" ] || kill -s KILL -- "-$program"
  signal_known KILL
}

count() {
  set -- $known
  echo $#
}

# Replaces the timer. A timer that has fired finishes its work, and exits with 0.
arm() {
  old=$timer
  (
    sleeper=
    trap 'kill -s KILL $sleeper; wait; exit 1' ALRM
    sleep "$1" &
    sleeper=$!
    wait $sleeper
    trap '' ALRM
    kill -0 $$ && kill_all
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

while read -r request value; do
  case $request in
    adopt) adopt "$value" && echo ok || echo failed ;;
    deadline) arm "$value"; echo $deadline ;;
    resume) resume; echo ok ;;
    signal) kill -s "$value" "$program"; echo ok ;;
    signal-all) scan && { signal_known "$value"; count; } || echo failed ;;
    kill-all) kill_all; echo ok ;;
    done) [ -z "$timer" ] || disarm "$timer"; exit 0 ;;
  esac
done

kill_all
[ -z "$timer" ] || disarm "$timer"
