# Moves of one restore or undo in one go, always this text: names come as arguments. What runs here is the container's
# root, in folders that people of the container may write: so the parent is entered once and held against its name,
# and from there on every name is a single one in the folder that was entered, whatever is renamed meanwhile.
# Exit codes: 20 the parent is another one, 21 no folder to copy into, 22 the copy failed, 23 the first move failed,
# 24 the second one failed and the first was taken back, 25 it was not, 26 done but the folder is left,
# 27 the node did not call the source sound, 28 the archive holds something else than NAME.
set -u
umask 077
is() { [ -e "$1" ] || [ -L "$1" ]; }
enter() { cd -P -- "$1" 2>/dev/null && [ "$(pwd -P)" = "$1" ]; }
# Some versions of mv -n say 0 also when they did nothing.
move() { mv -T -n -- "$1" "$2" && ! is "$1" && is "$2"; }
# On a full volume ZFS refuses a rename until it has counted what was freed, which takes some seconds.
move_back() { for pause in 0 1 2 4 8; do sleep $pause; move "$1" "$2" && return; done; }
is_sound() { read -r word && [ "$word" = sound ]; }
failed() { [ "$1" = 127 ] && return 127; return 22; }
# `restore` and `unpack` each bring NAME into the current folder. They and `clean` run only where GNU's tools are.
restore() {
  cp -dRx --preserve=mode,ownership,timestamps,links,xattr --reflink=auto --sparse=auto -- "$1" ./ || failed $?
}
# This runs only in the sandbox. Standard input is so many bytes of a tar archive, then the line "sound" if they are those
# that were approved. tar sees one empty folder and the node's /usr: whatever the archive names, it reaches nothing else.
unpack() {
  head -c "$1" | unshare --mount sh -c '
    mount --bind . /tmp && cd /tmp && umount -l /dst /src /proc || exit 1
    tar --extract --file=- --same-permissions --same-owner --numeric-owner --delay-directory-restore \
      --keep-old-files --acls --xattrs --xattrs-include="*" --warning=no-timestamp
    code=$?
    cat > /dev/null
    exit $code' || failed $? || return
  is_sound || return 27
  is "./$name" && [ "$(find . -mindepth 1 -maxdepth 1 -printf x)" = x ] || return 28
}
# In a VM the folder is there already, with NAME in it.
place() { is "./$name" || return 22; }
discard() { if [ "$what" != restore ]; then find . -xdev -mindepth 1 -delete; else rm -rf --one-file-system -- "./$name"; fi; }
what=$1 parent=$2
enter "$parent" || exit 20
case $what in
restore | unpack | place)
  source=$3 temporary=$4 name=$5 new=$6 kept=$7 sync=${8:-} ask=${9:-}
  [ "$what" = place ] || mkdir -m 700 -- "./$temporary" || exit 21
  enter "${parent%/}/$temporary" || exit 21
  case $(stat -c %u:%a .) in 0:700 | 0:2700) ;; *) exit 21 ;; esac
  "$what" "$source"
  code=$?
  # A full thin pool fails a write only when it leaves the cache. That must show before the old one is moved.
  if [ $code = 0 ] && [ -n "$sync" ]; then sync -f . || code=22; fi
  if [ $code = 0 ] && [ -n "$ask" ]; then echo copied; is_sound || code=27; fi
  if [ $code = 0 ]; then
    if [ -n "$kept" ] && ! move "../$name" "../$kept"; then code=23
    elif ! move "./$name" "../$new"; then
      code=24
      discard
      [ -z "$kept" ] || move_back "../$kept" "../$name" || code=25
    fi
  fi
  [ $code = 0 ] || discard
  cd -P .. && rmdir -- "./$temporary" || { [ $code != 0 ] || code=26; }
  exit $code ;;
undo)
  new=$3 undone=$4 name=$5 kept=$6
  [ -z "$new" ] || move "./$new" "./$undone" || exit 23
  [ -z "$kept" ] || move "./$kept" "./$name" && exit 0
  [ -n "$new" ] && move "./$undone" "./$new" || exit 25
  exit 24 ;;
clean) rm -rf --one-file-system -- "./$3" ;;
esac
