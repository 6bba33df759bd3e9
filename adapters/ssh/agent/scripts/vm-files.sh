# Reads and writes one file in a VM, as its root, with GNU coreutils, BusyBox or uutils. It is always this text.
# Each line of its output is a word, and bytes in base64.
# People of the VM may write the folder. So it is entered once, and a file is opened once and then held against its inode.
# Exit codes: those of moves.sh, and 27 the bytes are not the approved ones, 29 owner, mode or label could not be set.
set -u
umask 077
export LC_ALL=C
moves() (
#include moves.sh
)
what=$1 parent=$2
shift 2
tell() { printf '%s ' "$1"; head -c 2000000 | base64 | tr -d '\n'; echo; }
enter() { cd -P -- "$1" && [ "$(pwd -P)" = "$1" ]; }
enter_own() { enter "${parent%/}/$1" && case $(stat -c %u:%a .) in 0:700 | 0:2700) ;; *) false ;; esac; }
# FOLDER NAME. What the agent may not see, as under SELinux, is not missing. So the folder's own list has to lack the name.
is_missing() {
  [ ! -e "$1/$2" ] && [ ! -L "$1/$2" ] && [ -r "$1/" ] && [ -x "$1/" ] || return
  for listed in "$1"/* "$1"/.*; do [ "$listed" != "$1/$2" ] || return; done
}
opened=/proc/self/fd/3
open_file() { [ ! -L "$1" ] && [ -f "$1" ] && exec 3< "$1" && [ "$(stat -Lc %d:%i $opened)" = "$(stat -c %d:%i "$1")" ]; }
# NAME INODE:UID NEW-UID NEW-MODE. Another file of that name is left alone. Even a chown to the same owner drops capabilities.
hand_over() (
  open_file "./$1" && [ "$(stat -Lc %i:%u:%h $opened)" = "$2:1" ] || exit 0
  # For a uid without an account, BusyBox changes the group too unless that is named.
  { [ "${2#*:}" = "$3" ] || chown "$3:$(stat -Lc %g $opened)" $opened; } && chmod "$4" $opened
)
tell_disks() {
  for device in /sys/class/block/*; do
    partition=0
    [ ! -e "$device/partition" ] || read -r partition < "$device/partition"
    read -r number < "$device/dev" && read -r sectors < "$device/size" && echo "${device##*/} $number $sectors $partition"
  done | tell devices
  ls -l /dev/disk/by-id | tell serials
}
tell_contents() (
  if [ -L "./$1" ]; then readlink -n "./$1" | tell target
  elif open_file "./$1"; then { head -c 65536 <&3 && printf .; } | tell text
  elif [ "$1" = . ] || enter "${parent%/}/$1"; then
    find . -mindepth 1 -maxdepth 1 -exec stat -c '%f %s %n/' {} + | tell names
  fi
)
tell_tree() (
  enter "${parent%/}/$1" || exit
  { find . -xdev -mindepth 1 ! -type l -exec printf '%s\0\0' {} + &&
    find . -xdev -type l -exec sh -c 'for link; do printf "%s\0%s\0" "$link" "$(readlink "$link")"; done' sh {} + &&
    printf .; } | tell tree
)
case $what in
look)
  more=$1 most=$2 nearest=$parent below=''
  shift 2
  while [ ! -d "${nearest:=/}" ]; do below=$nearest nearest=${nearest%/*}; done
  [ -z "$below" ] || is_missing "${nearest%/}" "${below##*/}" || stat "$below" > /dev/null || exit 1
  cd -P -- "$nearest" || exit 1
  printf '%s\0%s' "$nearest" "$(pwd -P)" | tell folder
  tell mounts < /proc/self/mountinfo
  stat -f -c '%f %S' . | tell free
  [ "$more" != disks ] || tell_disks 2> /dev/null
  # A file system without blocks is the kernel's own, where reading may never end.
  [ "$(pwd -P)" = "$parent" ] && [ "$(stat -f -c %b .)" != 0 ] || exit 0
  count=0
  for name; do
    if is_missing . "$name"; then echo missing
    else stat -c '%i %f %h %u %g %s %Y' "./$name" 2>&1 && open_file "./$name" &&
      [ "$(stat -Lc %s $opened)" -le "$most" ] && sha256sum <&3
    fi | tell "entry$count"
    count=$((count + 1))
  done
  case $more in contents) tell_contents "$1" ;; tree) tell_tree "$1" ;; esac
  exit 0 ;;
receive)
  temporary=$1 name=$2 piece=$3
  enter "$parent" || exit 20
  [ "$piece" != 0 ] || mkdir -m 700 "./$temporary" || exit 21
  enter_own "$temporary" || exit 21
  base64 -d >> "./$name.part" || exit 22 ;;
seal)
  # The file gets its name only when it is whole, so that `place` can never move a part of it.
  temporary=$1 name=$2 sum=$3 owner=$4 mode=$5 time=$6 part=./$2.part
  enter_own "$temporary" || exit 21
  [ "$(sha256sum < "$part")" = "$sum  -" ] || exit 27
  chown "$owner" "$part" && chmod "$mode" "$part" && touch -d "@$time" "$part" || exit 29
  if selinuxenabled 2> /dev/null; then
    if [ -f "../$name" ] && [ ! -L "../$name" ]; then label=$(stat -c %C "../$name")
    else label=$(matchpathcon -n "${parent%/}/$name"); fi || exit 29
    [ "$label" = '<<none>>' ] || chcon "$label" "$part" || exit 29
  fi
  sync "$part" && mv "$part" "./$name" || exit 22
  stat -c %i "./$name" | tell inode ;;
place | undo)
  # Four arguments for moves.sh, then four for each hand_over. An agent that is stopped must not end this between two moves.
  trap '' HUP TERM PIPE
  if [ "$what" = place ]; then moves place "$parent" '' "$1" "$2" "$3" "$4"
  else moves undo "$parent" "$1" "$2" "$3" "$4"; fi
  code=$?
  [ $code = 0 ] || [ $code = 26 ] || exit $code
  enter "$parent" || exit 29
  while shift 4 && [ $# != 0 ]; do hand_over "$@" || code=29; done
  exit $code ;;
clean)
  [ -e "${parent%/}/$1" ] || exit 0
  enter_own "$1" && rm -f "./$2" "./$2.part" && cd -P .. && rmdir "./$1" ;;
esac
