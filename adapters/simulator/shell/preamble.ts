import { simulatedPrograms } from './programs.ts';

/**
 * The lines that turn a bash into root's shell on a simulated node. They guard against accidents, and are no sandbox:
 * whoever types there can still read this machine's files.
 */

/** No option makes one of these write a file or start another program. `sed` and `sort` have such options. */
const HARMLESS_PROGRAMS = ['base64', 'cat', 'cut', 'grep', 'head', 'ls', 'sleep', 'tail', 'tr', 'wc'];

/** These are simulated only for paths below /etc/pve. */
const FOR_CONFIGS_ONLY = ['grep', 'ls', 'mv'];

/** Sends a program's arguments to the simulator, and prints the answer. It takes a second bash to open the socket. */
const askSimulator = (node: string, port: number): string => `
hash -p "$BASH" simulator_client
simulated() {
  printf '%s\\0' '${node}' "$@" | base64 | tr -d '\\n' | simulator_client --norc -c '
    exec 3<>/dev/tcp/127.0.0.1/${port} || exit 255
    read -r call
    echo "$call" >&3
    read -r code <&3
    while IFS= read -r line <&3; do
      case $line in e*) printf "%s\\n" "\${line:1}" >&2 ;; *) printf "%s\\n" "\${line:1}" ;; esac
    done
    exit "\${code:-255}"'
}`;

function defineProgram(name: string): string {
  if (!FOR_CONFIGS_ONLY.includes(name)) return `${name}() { simulated ${name} "$@"; }`;
  return `${name}() { case "$*" in */etc/pve/*) simulated ${name} "$@" ;; *) command ${name} "$@" ;; esac; }`;
}

/** With other arguments than a format, `date` can set the clock. */
const DATE_THAT_ONLY_PRINTS = `
hash -p "$date_program" print_date
date() { case $#:$1 in 0: | 1:+*) print_date "$@" ;; *) command_not_found_handle "date $*" ;; esac; }`;

/** Bash keeps the places of the harmless programs, and finds no others. Its own `kill` would reach real processes. */
const FORGET_OTHER_PROGRAMS = `
harmless=$(type -P ${HARMLESS_PROGRAMS.join(' ')})
date_program=$(type -P date)
readonly PATH=/dev/null
while IFS= read -r program; do hash -p "$program" "\${program##*/}"; done <<<"$harmless"
enable -n kill
unalias -a
command_not_found_handle() { printf '%s: not simulated, so nothing was run\\n' "$1" >&2; return 127; }`;

/** A restricted bash refuses a path in any case. A function of that name only gives it the answer of other programs. */
const ANSWER_FOR_PATHS = `
answer_for_path() {
  local program=\${1%% *}
  program=\${program//[\\"\\']/}
  case $program in
    *[![:alnum:]_./+-]*) ;;
    */*) eval "function $program { command_not_found_handle $program; }" ;;
  esac
}
set -o functrace
trap 'answer_for_path "$BASH_COMMAND"' DEBUG`;

/** A restricted bash opens no file for writing, not even /dev/null. So that is opened now, and lines are led to it. */
const KEEP_DEV_NULL = `
exec 9>/dev/null
with_open_null() {
  local lines=\${1//'> /dev/null'/>/dev/null} descriptor='>&9'
  lines=\${lines//'&>/dev/null'/"$descriptor 2$descriptor"}
  printf '%s' "\${lines//'>/dev/null'/"$descriptor"}"
}
if [[ $- == *i* ]]; then
  bind -x '"\\C-xn": READLINE_LINE=$(with_open_null "$READLINE_LINE")'
  bind '"\\C-xa": accept-line'
  bind '"\\C-m": "\\C-xn\\C-xa"'
  bind '"\\C-j": "\\C-xn\\C-xa"'
fi`;

export const bashPreamble = (node: string, port: number): string =>
  [
    `PS1='root@${node}:~# '`,
    'unset HISTFILE',
    FORGET_OTHER_PROGRAMS,
    DATE_THAT_ONLY_PRINTS,
    askSimulator(node, port),
    ...Object.keys(simulatedPrograms).map(defineProgram),
    KEEP_DEV_NULL,
    ANSWER_FOR_PATHS,
    // From here on bash starts no program by its path, and writes to no file.
    'set -r',
    '',
  ].join('\n');

/** Follows the preamble in a bash that is given its lines as the first argument. */
export const RUN_FIRST_ARGUMENT = 'eval "$(with_open_null "$1")"';
