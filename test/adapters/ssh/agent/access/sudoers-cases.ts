export type Allows = 'all' | 'some' | 'none' | 'unknown';

/** olga, on the host `web`, has the primary group `olga` and is also in `ops`. */
export const ACCOUNT_FILES = {
  passwd: 'root:x:0:0:root:/root:/bin/sh\nolga:x:1000:1000::/home/olga:/bin/sh\npg:x:70:70::/:/bin/sh\n',
  group: 'root:x:0:\nolga:x:1000:\nops:x:2000:olga\n',
};

const FULL = 'olga ALL=(ALL:ALL) NOPASSWD: ALL';

/** Each case has what olga may run, the text of /etc/sudoers, other files below /etc, and the mode of those. */
// biome-ignore format: this is a table
export const SUDOERS_CASES: readonly (readonly [Allows, string, Record<string, string>?, number?])[] = [
  ['none', `Defaults:olga env_keep += "A #B"\nroot\tALL=(ALL:ALL) ALL\n%sudo ALL=(ALL) ALL\n# ${FULL}\nolgas ALL=ALL`],
  ['all', '@includedir /etc/sudoers.d', { 'sudoers.d/90-cloud-init-users': FULL }],
  ['all', '#includedir /etc/sudoers.d/', { 'sudoers.d/bascule-bob': FULL }],
  ['none', '# includedir /etc/sudoers.d', { 'sudoers.d/olga': FULL }],
  ['none', '@includedir /etc/sudoers.d', { 'sudoers.d/olga.conf': FULL, 'sudoers.d/olga~': FULL, 'sudoers.d/a/b': FULL }],
  ['none', '@includedir /etc/sudoers.d', { 'sudoers.d/olga': FULL }, 0o666],
  ['none', '@includedir /etc/sudoers.d', { 'sudoers.d/10': FULL, 'sudoers.d/9': 'olga ALL=(ALL:ALL) !ALL' }],
  ['all', '@include "site rules"', { 'site rules': '#include /etc/rules.%h', 'rules.web': FULL }],
  ['all', '%ops ALL = ALL # the team'],
  ['all', '%olga web=(root)NOPASSWD:SETENV:ALL'],
  ['all', '#1000 ALL=(#0) ALL'],
  ['all', '# a comment \\\nbob, \\\n  %#2000 ALL=ALL'],
  ['all', 'User_Alias A = bob : B = A, "Olga"\nHost_Alias H = db, web\nRunas_Alias R = root\nCmnd_Alias C = ALL\nB H=(R) C'],
  ['none', 'User_Alias OPS = %ops\nALL, !OPS ALL=ALL'],
  ['all', '!olga, ALL ALL=ALL, !/bin/su'],
  ['none', 'olga db=ALL : ALL, !web=ALL'],
  ['some', 'olga db=ALL : web=CWD=* NOPASSWD: /bin/chown a\\:b --from=c /x, sudoedit /etc/motd'],
  ['some', 'olga ALL=(pg) /bin/ls, ALL'],
  ['some', 'olga ALL=(ALL, !root) ALL, (:ops) ALL'],
  ['unknown', '+admins ALL=ALL'],
  ['unknown', 'olga 10.0.0.0/8, fd00::/8 = ALL'],
  ['unknown', 'olga ALL=NOTAFTER=20200101000000Z ALL'],
  ['unknown', 'olga may do all'],
  ['unknown', '@include sudoers\n@include sudoers'],
  ['unknown', 'User_Alias A = B, B\nUser_Alias B = A, A\nA ALL=ALL'],
  ['unknown', '', { 'nsswitch.conf': 'sudoers: files sss' }],
  ['unknown', '@includedir /etc/sudoers.d', { 'sudoers.d/large': '#'.repeat(300_000) }],
];
