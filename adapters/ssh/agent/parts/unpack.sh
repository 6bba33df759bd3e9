# Unpacks one archive beside its target and puts it in its place, always this text, in the sandbox. Standard input: so
# many bytes of a tar archive, then the line "sound" if they are those that were approved.
# While tar reads them it sees one empty folder and the node's /usr, and nothing else is mounted: whatever the archive
# names (.., /, links, devices), there is nothing else to reach.
# Exit codes: those of moves.sh, and 27 the bytes are not the approved ones, 28 they hold something else than NAME.
set -u
umask 077
is() { [ -e "$1" ] || [ -L "$1" ]; }
enter() { cd -P -- "$1" 2>/dev/null && [ "$(pwd -P)" = "$1" ]; }
move() { mv -T --no-clobber -- "$1" "$2" && ! is "$1" && is "$2"; }
move_back() { for pause in 0 1 2 4 8; do sleep $pause; move "$1" "$2" && return; done; }
parent=$1 temporary=$2 name=$3 new=$4 kept=$5 bytes=$6
enter "$parent" || exit 20
mkdir -m 700 -- "./$temporary" || exit 21
enter "${parent%/}/$temporary" || exit 21
case $(stat -c %u:%a .) in 0:700 | 0:2700) ;; *) exit 21 ;; esac
head -c "$bytes" | unshare --mount sh -c '
  mount --bind . /tmp && cd /tmp && umount -l /dst /src /proc || exit 1
  tar --extract --file=- --same-permissions --same-owner --numeric-owner --delay-directory-restore \
    --keep-old-files --acls --xattrs --xattrs-include="*" --warning=no-timestamp
  code=$?
  cat > /dev/null
  exit $code'
code=$?
if [ $code = 0 ]; then
  read -r word && [ "$word" = sound ] || code=27
elif [ $code != 127 ]; then code=22; fi
[ $code != 0 ] || { is "./$name" && [ "$(find . -mindepth 1 -maxdepth 1 -printf x)" = x ]; } || code=28
if [ $code = 0 ]; then
  if [ -n "$kept" ] && ! move "../$name" "../$kept"; then code=23
  elif ! move "./$name" "../$new"; then
    code=24
    find . -xdev -mindepth 1 -delete
    [ -z "$kept" ] || move_back "../$kept" "../$name" || code=25
  fi
fi
[ $code = 0 ] || find . -xdev -mindepth 1 -delete
cd -P .. && rmdir -- "./$temporary" || { [ $code != 0 ] || code=26; }
exit $code
