import type { CommandWithPrivileges } from './command-privileges.ts';
import { AGENTS_ROLE, BACKUPS_ROLE, backupStorageRole, changingRoles, type PveRole, WATCH_ROLE } from './roles.ts';

/**
 * `bascule init` prints this block for a root shell of any node. It adds roles, user and token, and prints one line to
 * paste back.
 */

const USER = 'bascule@pve';

/**
 * The `!` of a token stands in single quotes on each line, or an interactive bash would look for an old command there.
 * Inside the braces nothing reads the lines that follow as its input.
 */
export function pveSetupScript(changes: readonly CommandWithPrivileges[], replicates = false): string {
  const token = changes.length > 0 ? 'operate' : 'watch';
  const furtherRoles = changes.length > 0 ? changingRolesByVersion(changes, replicates) : backupRoles();
  return [
    "bash <<'BASCULE_END'",
    '{',
    'set -euo pipefail',
    '# A role that is there already only gets what it lacks.',
    'role() { pveum role add "$1" --privs "$2" 2>/dev/null || pveum role modify "$1" --append 1 --privs "$2"; }',
    `give() { pveum acl modify "$1" --roles "$2" --users ${USER} --tokens "$ID"; }`,
    'USERS=$(pveum user list --output-format json)',
    `case "$USERS" in *'"${USER}"'*) ;; *) pveum user add ${USER} --comment 'Bascule, the chat bot' ;; esac`,
    '# A token that is there already may be in use: this one gets a free name.',
    `TOKENS=$(pveum user token list ${USER} --output-format json)`,
    `NAME=${token}; N=2`,
    `while [[ "$TOKENS" =~ \\"tokenid\\"\\ *:\\ *\\"$NAME\\" ]]; do NAME=${token}-$N; N=$((N+1)); done`,
    `ID='${USER}!'"$NAME"`,
    `SECRET=$(pveum user token add ${USER} "$NAME" --privsep 1 --output-format json | sed -E 's/.*"value" *: *"([^"]*)".*/\\1/')`,
    ...grantLines([WATCH_ROLE]),
    ...furtherRoles,
    '# How full the disks in VMs are. Proxmox VE 8 has no right that only reads this.',
    `case "$(pveversion)" in pve-manager/8*) ;; *) ${grantLines([AGENTS_ROLE]).join('; ')} ;; esac`,
    'printf \'\\nPaste this line where bascule init asks for it:\\n%s=%s\\n\' "$ID" "$SECRET"',
    '} </dev/null',
    'BASCULE_END',
  ].join('\n');
}

const grantLines = (roles: readonly PveRole[]): readonly string[] =>
  roles.flatMap(({ name, path, privileges }) => [`role ${name} ${privileges.join(',')}`, `give ${path} ${name}`]);

/** Proxmox makes no role at all if one privilege is unknown, and versions 8 and 9 know different ones. */
function changingRolesByVersion(changes: readonly CommandWithPrivileges[], replicates: boolean): readonly string[] {
  const linesFor = (major: number) => grantLines(changingRoles(changes, major, replicates)).map((line) => `  ${line}`);
  return ['case "$(pveversion)" in', 'pve-manager/8*)', ...linesFor(8), '  ;;', '*)', ...linesFor(9), '  ;;', 'esac'];
}

/** The right to see backups is given on storages that have backups and no disks of guests. */
function backupRoles(): readonly string[] {
  const storage = backupStorageRole('"$S"');
  const perlFilter = `for (@{decode_json $_}) { my %c = map { $_ => 1 } split /,/, $_->{content} // ""; print "$_->{storage}\\n" if $c{backup} && !$c{images} && !$c{rootdir} }`;
  return [
    '# Proxmox shows backups only to those who may also make some.',
    ...grantLines([BACKUPS_ROLE]),
    `role ${storage.name} ${storage.privileges.join(',')}`,
    `STORAGES=$(pvesh get /storage --output-format json | perl -MJSON::PP -0777 -ne '${perlFilter}')`,
    `for S in $STORAGES; do give "/storage/$S" ${storage.name}; done`,
  ];
}
