# shellcheck shell=bash
# Runs the stages of .ci/stages and reports their results. Sourced in the project's root by .ci/run, .ci/full and
# .ci/load, which set $time_limit_minutes, list their stages with 'stage', and then call 'main'.

export FABRIC_RUNTIME=${FABRIC_RUNTIME:-jvm}
results=$PWD/target/ci/${0##*/}
capacity=$((100 * $(nproc)))
listed=()
declare -A cpu_percent=() running=()

# stage NAME CPU: lists a stage. CPU is the percentage of one CPU that it uses on average, or 'all' if it must run alone.
# Most end-to-end tests mainly wait for network timers, so stages run side by side as long as their CPU use fits the
# machine. They start in the order of the list, so the longest belong first.
stage() {
  listed+=("$1")
  cpu_percent[$1]=${2/all/$capacity}
}

# count_tests LOG: prints the numbers of executed, failed and skipped tests in Surefire's module summaries.
count_tests() {
  awk -F '[:,] ' '/Tests run: [0-9]+, Failures: [0-9]+, Errors: [0-9]+, Skipped: [0-9]+$/ {
    run += $2 - $8; failed += $4 + $6; skipped += $8 } END { print run + 0, failed + 0, skipped + 0 }' "$1"
}

# Prints the commit, with a suffix if it is not exactly what the stages test. MAVEN_OPTIONS can make a stage smaller.
# Suffixes such as +native and +trixie keep the results of runtimes and systems apart.
current_revision() {
  local changes runtime=${FABRIC_RUNTIME#jvm}
  changes=$(git status --porcelain)
  echo "$(git rev-parse --short HEAD)${runtime:++$runtime}${FABRIC_SYSTEM:++$FABRIC_SYSTEM}${changes:+-dirty}${MAVEN_OPTIONS:++options}"
}

# Stages build the current sources, so an edit during a run means that the later results are not for its commit.
check_revision() {
  [ "$(current_revision)" = "$revision" ] || revision=${revision%-changed}-changed
}

# Succeeds if the stage has passed on exactly the current commit.
has_passed() {
  [[ $revision != *+options && $revision =~ ^[0-9a-f]+(\+[a-z]+)*$ ]] && grep -qs "^passed .* $revision\$" "$results/$1.result"
}

# Runs a stage as a child process. 'wait -n' loses a job that a signal has killed, so this turns that into an exit status.
supervise_stage() {
  trap 'kill $!; wait; exit 143' HUP TERM
  # Linux shares the CPUs equally among sessions, so with setsid, a busy stage cannot starve the tests of another.
  # shellcheck disable=SC2154 # set by the caller
  setsid timeout --kill-after 60 "${time_limit_minutes}m" .ci/stages "$1" &
  wait $!
}

start_stage() {
  echo "==> $1: started (log: ${results#"$PWD"/}/$1.log)"
  supervise_stage "$1" >"$results/$1.log" 2>&1 </dev/null &
  running[$!]="$1 $SECONDS"
  free_percent=$((free_percent - cpu_percent[$1]))
}

# Waits until any stage ends, and writes its NAME.result.
finish_stage() {
  local pid status=0 stage start log result run failed skipped
  wait -n -p pid "${!running[@]}" || status=$?
  read -r stage start <<<"${running[$pid]}"
  unset "running[$pid]"
  free_percent=$((free_percent + cpu_percent[$stage]))
  log=$results/$stage.log
  read -r run failed skipped < <(count_tests "$log")
  if [ "$status" -eq 124 ] || [ "$status" -eq 137 ]; then
    result=TIMEOUT
  elif [ "$status" -ne 0 ] || [ "$failed" -gt 0 ]; then
    result=FAILED
  elif [ "$skipped" -gt 0 ]; then
    result=SKIPPED
  else
    result=passed
  fi
  check_revision
  echo "$result $((SECONDS - start)) $run $failed $revision" >"$results/$stage.result"
  [ "$result" = passed ] || tail -n 100 "$log" | awk -v stage="$stage" '{ print stage " | " $0 }'
  echo "==> $stage: $result in $((SECONDS - start)) s"
}

run_stages() {
  local waiting=("$@") free_percent=$capacity i
  trap 'kill "${!running[@]}" 2>/dev/null; wait; exit 130' HUP INT TERM
  while [ "${#waiting[@]}" -gt 0 ] || [ "${#running[@]}" -gt 0 ]; do
    for i in "${!waiting[@]}"; do
      if [ "${#running[@]}" -eq 0 ] || [ "${cpu_percent[${waiting[i]}]}" -le "$free_percent" ]; then
        start_stage "${waiting[i]}"
        unset 'waiting[i]'
      fi
    done
    finish_stage
  done
}

# Repeats Surefire's list of failed tests and the compiler's errors, so that the end of the output names them.
summarize_failures() {
  grep -hsE '^\[ERROR\]   [A-Z]|^\[(ERROR|WARNING)\] /.*\.java:|^\[ERROR\] Failed to execute' "$results/$1.log" | head -n 10 | cut -c 1-300 | sed "s/^\[ERROR\]  /$1:/" || :
}

# report STAGE…: prints the table of results. Fails unless every stage has passed.
report() {
  local stage result seconds run failed format='%-14s %-8s %6s %6s\n' unsuccessful=() tests=0 failures=0
  echo
  for stage; do grep -hs '^Latency target missed' "$results/$stage.log" || :; done
  # shellcheck disable=SC2059
  printf "$format" STAGE RESULT TIME TESTS
  for stage; do
    read -r result seconds run failed _ <"$results/$stage.result"
    [ "$result" = passed ] || unsuccessful+=("$stage")
    tests=$((tests + run)) failures=$((failures + failed))
    # shellcheck disable=SC2059
    printf "$format" "$stage" "$result" "$(printf '%d:%02d' $((seconds / 60)) $((seconds % 60)))" "${run/#0/-}"
  done
  echo
  for stage in "${unsuccessful[@]}"; do summarize_failures "$stage"; done
  echo "Tests: $((tests - failures)) passed, $failures failed"
  if [ "${#unsuccessful[@]}" -gt 0 ]; then
    echo "FAILED on $revision after $SECONDS s: ${unsuccessful[*]}"
    return 1
  fi
  echo "PASSED on $revision in $SECONDS s"
}

usage() {
  sed -n '2,/^set /s/^# \?//p' ".ci/${0##*/}"
  cat <<EOF

  $0 [STAGE…]           run these stages, or all
  $0 --resume [STAGE…]  skip those that have passed on this commit
  $0 --list             print the names of the stages

Run it as root on a disposable Debian 12 machine with micromamba: it installs packages, among them firewalls.
A stage fails if it takes more than $time_limit_minutes minutes, or skips a test. Logs are in ${results#"$PWD"/}.
EOF
}

main() {
  local resume=false stage selected=() pending=()
  case ${1-} in
    --list) printf '%s\n' "${listed[@]}" | sort && return ;;
    --help | -h) usage && return ;;
    --resume) resume=true && shift ;;
  esac
  for stage; do
    [ -n "${cpu_percent[$stage]-}" ] || { echo "Unknown stage '$stage'. '$0 --list' prints all." >&2; exit 2; }
  done
  [ "$(id -u)" -eq 0 ] || { echo "$0 must run as root. Without root, run 'mvn verify'." >&2; exit 2; }
  .ci/install git ca-certificates
  mkdir -p "$results"
  revision=$(current_revision)
  for stage in "${listed[@]}"; do
    [ $# -eq 0 ] || [[ " $* " == *" $stage "* ]] || continue
    selected+=("$stage")
    if ! $resume || ! has_passed "$stage"; then
      rm -f "$results/$stage.result"
      pending+=("$stage")
    fi
  done
  # Build the executable first, so that it does not count towards the time limit of the first stages.
  [ "$FABRIC_RUNTIME" = jvm ] || .ci/stages --prepare
  run_stages "${pending[@]}"
  report "${selected[@]}"
}
