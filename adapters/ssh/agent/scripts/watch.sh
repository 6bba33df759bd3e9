# Runs one script under a time limit, in a guest or on the node. It gets the seconds as $1, and as $2 the name of
# a file in its folder whose removal stops the script. Its input is the number of values, then the interpreter, its
# option, the script and each value, one to a line and in base64.
# It prints "bascule END EXIT BYTES", and in base64 the last 16 KiB of what the script printed.
# Its files are in memory, so that it also works where the disk is full.
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root
seconds=$1
permit=$2
shift 2
refuse() { echo "bascule unstarted $1"; exit 0; }
for tool in base64 mktemp mkfifo setsid tail wc grep; do
  command -v "$tool" >/dev/null || refuse "it has no $tool"
done
work=$(mktemp -d /run/bascule.XXXXXXXX 2>/dev/null || mktemp -d /dev/shm/bascule.XXXXXXXX) || refuse 'no folder can be made in its /run'
trap 'rm -rf "$work"' EXIT
decode() { printf %s "$1" | base64 -d; }
read -r count && read -r interpreter && read -r option && read -r text || refuse 'the script did not arrive'
while read -r value; do set -- "$@" "$(decode "$value")"; done
[ "$#" = "$count" ] || refuse 'the values did not arrive'
interpreter=$(decode "$interpreter")
option=$(decode "$option")
[ -x "$interpreter" ] || refuse "it has no $interpreter"
decode "$text" > "$work/script" && : > "$work/out" && : > "$work/$permit" && mkfifo "$work/pipe" ||
  refuse 'its /run is full'

# Adds to $family what the script has started: its session, what carries its mark, and the children of these. A marked
# process in another cgroup is spared, since that is a guest or a service which the script has only started.
find_family() {
  own=$(cat /proc/self/cgroup 2>/dev/null)
  for path in $(grep -lsF "BASCULE_RUN=$work" /proc/[0-9]*/environ); do
    path=${path%/environ}
    [ "$(cat "$path/cgroup" 2>/dev/null)" != "$own" ] || family="$family ${path#/proc/} "
  done
  before=none
  while [ "$before" != "$family" ]; do
    before=$family
    alive=
    for path in /proc/[0-9]*; do
      read -r stat 2>/dev/null < "$path/stat" || continue
      pid=${path#/proc/}
      set -- ${stat##*) }
      [ "$#" -gt 4 ] && [ "$1" != Z ] || continue
      case $family in
        *" $pid "*) alive="$alive $pid" ;;
        *" $2 "*) family="$family $pid " ;;
        *) [ "$4" != "$child" ] || family="$family $pid " ;;
      esac
    done
    # A script that forks without end must not keep this loop going.
    rounds=$((rounds + 1))
    [ "$((rounds % 10))" != 0 ] || break
  done
}

end_family() {
  family=" $child "
  for signal in TERM 0 0 0 KILL KILL KILL; do
    rounds=0
    find_family
    [ -n "$alive" ] || return 0
    kill "-$signal" $alive 2>/dev/null
    sleep 1
  done
}

tick() { read -r now _ < /proc/uptime; now=${now%.*}; }
floods() { ! kill -0 "$reader" 2>/dev/null && [ "$(wc -c < "$work/out")" -ge 4194304 ]; }

(trap '' XFSZ; ulimit -f 8192; exec cat "$work/pipe" >> "$work/out") 2>/dev/null &
reader=$!
# The interpreter is started by name, because /run may forbid running files.
(umask 022; cd /; export "BASCULE_RUN=$work"; exec setsid "$interpreter" ${option:+"$option"} "$work/script" "$@") < /dev/null > "$work/pipe" 2>&1 &
child=$!
trap 'end_family; kill "$reader"; exit 143' TERM HUP
tick
began=$now
end=exit
while kill -0 "$child" 2>/dev/null; do
  tick
  if [ "$((now - began))" -gt "$seconds" ]; then end=late; break; fi
  if [ ! -e "$work/$permit" ]; then end=stopped; break; fi
  if floods; then break; fi
  if [ "$((now - began))" -lt 2 ]; then sleep 0.1 2>/dev/null || sleep 1; else sleep 1; fi
done
code=0
if [ "$end" = exit ] && ! floods; then wait "$child" 2>/dev/null; code=$?; fi
# What the script has left running may keep the pipe open.
for pause in 0.1 1; do
  ! kill -0 "$reader" 2>/dev/null || sleep "$pause" 2>/dev/null
done
if floods; then end=flood; fi
[ "$end" = exit ] || end_family
kill "$reader" 2>/dev/null
echo "bascule $end $code $(wc -c < "$work/out")"
tail -c 16384 "$work/out" | base64
