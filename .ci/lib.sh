# shellcheck shell=bash
# Runs the stages of .ci/stages and reports their results. Sourced by .ci/run and .ci/full, in the project's root.

results=$PWD/target/ci/${0##*/}
stage_limit_seconds=1800
scale_limit_seconds=3600

[ "$(id -u)" -eq 0 ] || { echo "$0 must run as root. Without root, run 'mvn verify'." >&2; exit 2; }
.ci/install git ca-certificates
mkdir -p "$results"
claims=$(mktemp -d)
trap 'rm -rf "$claims"' EXIT
trap 'cancel; exit 130' INT TERM

# Stops the running stages. Without the directory of claims, no lane starts another one.
cancel() {
  local pids
  pids=$(cat "$claims"/*/pid 2>/dev/null) || :
  rm -rf "$claims"
  # shellcheck disable=SC2086 # one word per process
  kill $pids 2>/dev/null || :
  wait
}

# count_tests LOG: prints the numbers of executed, failed and skipped tests in Surefire's module summaries.
count_tests() {
  awk -F '[:,] ' '/Tests run: [0-9]+, Failures: [0-9]+, Errors: [0-9]+, Skipped: [0-9]+$/ {
    run += $2 - $8; failed += $4 + $6; skipped += $8 } END { print run + 0, failed + 0, skipped + 0 }' "$1"
}

current_revision() {
  echo "$(git describe --always --dirty --exclude '*')${MAVEN_OPTIONS:++options}"
}

# Runs a stage and writes NAME.log and NAME.result.
run_stage() {
  local stage=$1 log=$results/$1.log start=$SECONDS status=0 result revision run failed skipped
  local limit=$stage_limit_seconds
  case $stage in scale | agents-10000) limit=$scale_limit_seconds ;; esac
  revision=$(current_revision)
  echo "==> $stage: started (log: ${log#"$PWD"/})"
  timeout --kill-after 60 "$limit" .ci/stages "$stage" >"$log" 2>&1 </dev/null &
  echo $! >"$claims/$stage/pid"
  wait $! || status=$?
  rm -f "$claims/$stage/pid"
  read -r run failed skipped < <(count_tests "$log")
  if [ "$status" -eq 124 ] || [ "$status" -eq 137 ]; then
    result=TIMEOUT
  elif [ "$status" -ne 0 ]; then
    result=FAILED
  elif [ "$skipped" -gt 0 ]; then
    result=SKIPPED
  elif [ "$run" -eq 0 ] && grep -q 'surefire.*:test ' "$log"; then
    result=EMPTY
  else
    result=passed
  fi
  echo "$result $((SECONDS - start)) $run $failed $revision" >"$results/$stage.result"
  [ "$result" = passed ] || tail -n 100 "$log" | sed "s/^/$stage | /"
  echo "==> $stage: $result in $((SECONDS - start)) s"
}

# lane STAGE…: runs stages one after another, except those that have a result or that another lane has taken.
lane() {
  local stage
  for stage; do
    if [ ! -e "$results/$stage.result" ] && mkdir "$claims/$stage" 2>/dev/null; then run_stage "$stage"; fi
  done
}

# A run with MAVEN_OPTIONS does not count, because they can make a stage smaller.
has_passed() {
  grep -qs '^passed [^+]*$' "$results/$1.result"
}

discard_results() {
  local stage
  for stage; do rm -f "$results/$stage.result"; done
}

# Repeats Surefire's list of failed tests and the compiler's errors, so that the end of the output names them.
summarize_failures() {
  grep -hsE '^\[ERROR\]   [A-Z]|^\[(ERROR|WARNING)\] /.*\.java:|^\[ERROR\] Failed to execute' "$results/$1.log" | head -n 10 | cut -c 1-300 | sed "s/^\[ERROR\]  /$1:/" || :
}

# report STAGE…: prints the table of results. Fails unless every stage has passed.
report() {
  local stage result seconds run failed revision format='%-18s %-8s %6s %6s  %s\n' unsuccessful=() tests=0 failures=0
  local current earlier=0
  current=$(current_revision)
  echo
  for stage; do grep -hs '^Latency target missed' "$results/$stage.log" || :; done
  # shellcheck disable=SC2059
  printf "$format" STAGE RESULT TIME TESTS COMMIT
  for stage; do
    result='NOT RUN' seconds=0 run=0 failed=0 revision=-
    [ ! -e "$results/$stage.result" ] || read -r result seconds run failed revision <"$results/$stage.result"
    [ "$result" = passed ] || unsuccessful+=("$stage")
    [ "$revision" = "$current" ] || earlier=$((earlier + 1))
    tests=$((tests + run)) failures=$((failures + failed))
    # shellcheck disable=SC2059
    printf "$format" "$stage" "$result" "$(printf '%d:%02d' $((seconds / 60)) $((seconds % 60)))" "${run/#0/-}" "$revision"
  done
  echo
  for stage in "${unsuccessful[@]}"; do summarize_failures "$stage"; done
  echo "Tests: $((tests - failures)) passed, $failures failed"
  if [ "${#unsuccessful[@]}" -gt 0 ]; then
    echo "FAILED after $SECONDS s: ${unsuccessful[*]}"
    return 1
  fi
  [ "$earlier" -eq 0 ] || echo "Stages that did not run on $current: $earlier"
  echo "PASSED in $SECONDS s"
}
