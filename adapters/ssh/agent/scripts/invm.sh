# Runs a command in a VM: sh -c THIS bascule BYTES SECONDS WORD...
# The way through qm and the guest agent is made for text. So odd bytes of the words come as octal escapes, and the
# output leaves in base64. The exit code is the last line of standard error.
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
unfit() { echo "bascule unfit $1"; exit 0; }
if grep -qs ':virt_qemu_ga_t:' /proc/self/attr/current && ! grep -qs 0 /sys/fs/selinux/enforce; then unfit selinux; fi
for tool in base64 env head id timeout uname; do command -v "$tool" >/dev/null || unfit tools; done
[ "$(uname)" = Linux ] || unfit system
[ "$(id -u)" = 0 ] || unfit user
bytes=$1
shift
for word do
  shift
  case $word in *\\*) word=$(printf '%bx' "$word") && word=${word%x} ;; esac
  set -- "$@" "$word"
done
umask 077
cd /
{ env -i PATH="$PATH" timeout -k 5 "$@"; printf '\nbascule exit %d\n' "$?" >&2; } | head -c "$bytes" | base64
