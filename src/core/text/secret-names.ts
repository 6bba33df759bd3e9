/** Decides which names of settings hold secrets, and which values are harmless despite such a name. */

/** `dbPassword`, `DB_PASSWORD` and `db-password` all give `db` and `password`. */
export function splitSettingName(name: string): readonly string[] {
  return name
    .replaceAll(/([a-z0-9])([A-Z])/g, '$1 $2')
    .replaceAll(/([A-Z]+)([A-Z][a-z])/g, '$1 $2')
    .toLowerCase()
    .split(/[^a-z0-9]+/)
    .filter((word) => word !== '');
}

const SECRET_ENDING =
  /(?:password|passwd|passphrase|passwort|secret|token|credentials?|apikey|accesskey|privatekey|secretkey|presharedkey|sharedkey|encryptionkey|masterkey|accountkey|authkey)\d*$/;
const SECRET_WORDS = new Set([
  'authtok',
  'pwd',
  'psk',
  'bindpw',
  'rootpw',
  'requirepass',
  'masterauth',
  'rocommunity',
  'rwcommunity',
]);
const SECRET_KEY_KINDS = new Set(
  'api access private secret encryption encrypt signing auth shared preshared account master license app storage service deploy session cookie hmac jwt'.split(
    ' ',
  ),
);
/** After these words, `pass` is a directive of nginx, as in `proxy_pass http://…`. */
const PROXIES = new Set(['proxy', 'fastcgi', 'uwsgi', 'scgi', 'grpc', 'memcached']);
/** The last word says what the value is: `password_file`, `token_ttl`, `PasswordAuthentication`. */
const HARMLESS_LAST_WORDS = new Set(
  (
    'file files path dir directory folder url uri endpoint host port name names type types length len size policy expires expiry expiration timeout ttl ' +
    'min max days hours minutes seconds age lifetime duration interval enabled disabled required allowed algorithm algorithms method methods attempts ' +
    'retries prompt label field column header prefix suffix count limit limits authentication auth reset change changed updated created at script command cmd ' +
    'check quality strength rotation renewal store storage manager provider providers backend ref refs encoding format scheme version rule rules rounds cost'
  ).split(' '),
);

export function isSecretName(name: string): boolean {
  const words = splitSettingName(name);
  const last = words.at(-1);
  const before = words.at(-2) ?? '';
  if (last === undefined) return false;
  if (last === 'id') return before === 'secret';
  if (last === 'pass' || last === 'salt') return !PROXIES.has(before);
  if (HARMLESS_LAST_WORDS.has(last)) return false;
  return words.some((word, index) => {
    if (SECRET_ENDING.test(word) || SECRET_WORDS.has(word)) return true;
    return /^key\d*$/.test(word) && SECRET_KEY_KINDS.has(words[index - 1] ?? '');
  });
}

/** A word such as `cannot` begins a complaint about a file with such a name: `tar: ./etc/passwd: Cannot write`. */
const TRIVIAL_VALUE =
  /^(?:|yes|no|true|false|on|off|none|null|nil|undefined|~|-|\*+|x|!+\*?|prompt|ask|default|cannot|permission|operation|read-only|input\/output|0|1)$/i;
/** These refer to a value, and do not hold it: `${DB_PASSWORD}`, `$DB_PASSWORD`, `{{ vault_pw }}`, `os.environ["X"]`, `<password>`. */
const REFERENCE = new RegExp(
  String.raw`^(?:\$\{[^}]*\}|\$\([^)]*\)|\{\{.*\}\}|%\([^)]*\)s|<[^<>]*>|process\.env\.\w+;?|` +
    String.raw`[\w.]{0,60}(?:env|environ|getpass|lookup|prompt|vault|secrets?|config|settings)[\w.]{0,60}[([].*[)\]];?|` +
    String.raw`!(?:vault|secret|env|reference)\b.*|ENC\[.*\])$`,
  'is',
);
const VARIABLE = /^\$(?:[A-Z_][A-Z0-9_]*|(?:http|arg|cookie)_\w+);?$/;
const TOP_FOLDERS =
  'etc|var|usr|opt|run|srv|home|root|tmp|mnt|data|proc|dev|secrets?|certs?|app|config|ssl|keys?|lib|media|boot|bin|sbin|private|work';
const FILE_PATH = new RegExp(`^(?:~|\\.{1,2})?/(?:(?:${TOP_FOLDERS})(?:/[\\w.@+-]*)*)?$`);
/** pam.d has lines such as `password required pam_unix.so`, and nsswitch.conf has `passwd: files systemd`. */
const PAM_OR_NSS_KEYWORDS =
  /^(?:\[\w+=[^\]]*\].*|(?:required|requisite|sufficient|optional|include|substack)(?:\s.*)?|(?:(?:files|compat|systemd|ldap|sss|nis|nisplus|winbind|db|extrausers)(?:\s+|$))+)$/;

/** People give reasons such as `password reset` and `token expired`. */
const EVENT = /^(?:reset|rotation|rotated|renewal|changed?|update|expired|leaked|lost|forgotten)$/i;

/** A list of updates has lines such as `passwd: 1:4.13-1 -> 1:4.13-2`. */
const VERSION_CHANGE = /^\d\S* -> \d\S*$/;

export function canBeSecretValue(value: string): boolean {
  const bare = value.trim();
  return (
    !TRIVIAL_VALUE.test(bare) &&
    !EVENT.test(bare) &&
    !VERSION_CHANGE.test(bare) &&
    !VARIABLE.test(bare) &&
    !REFERENCE.test(bare) &&
    !FILE_PATH.test(bare) &&
    !PAM_OR_NSS_KEYWORDS.test(bare)
  );
}
