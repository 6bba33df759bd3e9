/** These programs take a password after a short option, whose name does not give it away. */

const OPTIONS_BY_PROGRAM: Readonly<Record<string, string>> = {
  // After a blank, MySQL's tools ask for the password, and the word is a database.
  'mysql\\w{0,12}|mariadb[\\w-]{0,12}|mariabackup|xtrabackup|7z[ar]?|rar|unrar': '-p',
  '(?:redis|valkey|keydb)-(?:cli|benchmark)': '(?:-a|--pass) +',
  'mongo(?:sh|dump|restore|export|import|stat|top)?|mydumper|myloader|cqlsh|useradd|usermod': '-p +',
  '(?:docker|podman|skopeo|registry|az|oc) login': '-p +',
  'ipmitool|sqlcmd|mosquitto_[ps]ub|zip|unzip': '-P *',
  'ldap(?:search|add|modify|delete|passwd|whoami)': '-w *',
  'snmp(?:bulk)?(?:get|walk|set|trap)': '-[cAX] +',
  'smbclient|rpcclient': '(?:-U *|--user[ =])[^\\s%]{1,100}%',
  lftp: '-u +[^\\s,]{1,100},',
  curl: '(?:-[a-zA-Z]{0,6}u *|--(?:proxy-)?user[ =])[^\\s:]{1,100}:',
  etcdctl: '--user[ =][^\\s:]{1,100}:',
  openssl: '(?:-k +|-pass(?:in|out)? +pass:)',
};

/** The option must be in the same command, which may go on over several lines. */
const SAME_COMMAND = String.raw`(?:[ \t](?:[^\n;&|]|(?<=\\)\n){0,300})?[ \t]`;
/** In `find /var/lib/mysql -print` and `sudo -u mysql mkdir -pv`, the name is not that of the program. */
const NO_OPERAND = String.raw`(?<![\w.-]|\b(?:find|rsync|cp|mkdir|tar)(?: -\w{1,20})? [\w./-]{0,100}| -u | --name )`;
const WORD = String.raw`(?<secret>'[^'\n]*'|"[^"\n]*"|[^\s"'-][^\s"']*)`;

/** In each pattern the group `secret` is the password, with its quotes. */
export const PASSWORD_OPTION_PATTERNS: readonly RegExp[] = [
  ...Object.entries(OPTIONS_BY_PROGRAM).map(
    // The program is looked for backwards from the option, so that one command may have several.
    ([program, option]) => `(?<head>(?=${option})(?<=${NO_OPERAND}(?:${program})${SAME_COMMAND})${option})`,
  ),
  // A later -p is the port of the ssh that it starts.
  String.raw`(?<head>\bsshpass +(?:-v +)?-p *)`,
].map((head) => new RegExp(head + WORD, 'g'));
