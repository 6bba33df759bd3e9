import { PVE_TOO_OLD } from '../../src/core/pve/versions.ts';
import type { CommandWithPrivileges } from './command-privileges.ts';
import { AGENTS_ROLE, backupStorageRole, changingRoles, type PveRole, WATCH_ROLE } from './roles.ts';
import { EXPIRY_FUNCTION } from './token-expiry.ts';

/**
 * `bascule init` prints this block for a root shell of any node. It adds roles, user and token, and prints one line to
 * paste back.
 */

const USER = 'bascule@pve';

/**
 * The `!` of a token stands in single quotes on each line, or an interactive bash would look for an old command there.
 * Inside the braces nothing reads the lines that follow as its input. `onSingleNode` is for a site that has not been
 * looked at yet: the block then counts the nodes, and gives a single one only what these commands need.
 */
export function pveSetupScript(
  changes: readonly CommandWithPrivileges[],
  replicates = false,
  onSingleNode?: readonly CommandWithPrivileges[],
): string {
  const onlyReads = changes.length === 0;
  const token = onlyReads ? 'watch' : 'operate';
  const giveToLook = (role: PveRole) => (onlyReads ? lookLine(role) : grantLines([role]).join('; '));
  const furtherRoles = onlyReads
    ? []
    : [...changingRolesByVersion(changes, replicates, onSingleNode), ...repairStorageRoles()];
  return [
    "bash <<'BASCULE_END'",
    '{',
    'set -euo pipefail',
    `case "$(pveversion)" in pve-manager/[1-7].*) echo '${PVE_TOO_OLD}: upgrade it first.' >&2; exit 1 ;; esac`,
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
    ...EXPIRY_FUNCTION,
    `SECRET=$(pveum user token add ${USER} "$NAME" --privsep 1 $(expiry) --output-format json | sed -E 's/.*"value" *: *"([^"]*)".*/\\1/')`,
    ...(onlyReads ? LOOK_FUNCTION : []),
    giveToLook(WATCH_ROLE),
    ...furtherRoles,
    '# How full the disks in VMs are. Proxmox VE 8 has no right that only reads this.',
    `case "$(pveversion)" in pve-manager/8*) ;; *) ${giveToLook(AGENTS_ROLE)} ;; esac`,
    'printf \'\\nPaste this line where bascule init asks for it:\\n%s=%s\\n\' "$ID" "$SECRET"',
    '} </dev/null',
    'BASCULE_END',
  ].join('\n');
}

/** Roles and the user's ACLs stay from earlier runs. A token has only what both it and its user were given. */
const LOOK_FUNCTION = [
  '# If somebody has let a role do more than look, this token gets one of its own.',
  `wider() { pvesh get "/access/roles/$1" --output-format json 2>/dev/null | grep -oE '"[A-Za-z.]+"' | grep -v 'Audit"' >/dev/null; }`,
  'look() { R=$2; while wider "$R"; do R=$R-$NAME; done; role "$R" "$3"; give "$1" "$R"; }',
];

const lookLine = ({ name, path, privileges }: PveRole): string => `look ${path} ${name} ${privileges.join(',')}`;

const grantLines = (roles: readonly PveRole[]): readonly string[] =>
  roles.flatMap(({ name, path, privileges }) => [`role ${name} ${privileges.join(',')}`, `give ${path} ${name}`]);

/** Proxmox makes no role at all if one privilege is unknown, and versions 8 and 9 know different ones. */
function changingRolesByVersion(
  changes: readonly CommandWithPrivileges[],
  replicates: boolean,
  onSingleNode?: readonly CommandWithPrivileges[],
): readonly string[] {
  function linesFor(major: number): readonly string[] {
    const everywhere = changingRoles(onSingleNode ?? changes, major, replicates);
    const inClusters = changingRoles(changes, major, replicates).flatMap((role) => {
      const given = everywhere.find(({ path }) => path === role.path)?.privileges ?? [];
      const privileges = role.privileges.filter((privilege) => !given.includes(privilege));
      return privileges.length > 0
        ? `if several_nodes; then ${grantLines([{ ...role, privileges }]).join('; ')}; fi`
        : [];
    });
    return [...grantLines(everywhere), ...inClusters].map((line) => `  ${line}`);
  }
  const byVersion = [
    'case "$(pveversion)" in',
    'pve-manager/8*)',
    ...linesFor(8),
    '  ;;',
    '*)',
    ...linesFor(9),
    '  ;;',
    'esac',
  ];
  return onSingleNode ? [...SEVERAL_NODES_FUNCTION, ...byVersion] : byVersion;
}

/** The list is read outside the function, since bash does not stop at an error within a condition. */
const SEVERAL_NODES_FUNCTION = [
  'NODES=$(pvesh get /nodes --output-format json)',
  `several_nodes() { [[ "$NODES" == *'"node":'*'"node":'* ]]; }`,
];

/**
 * What the user was given on one storage for a reading token replaces there what it gets on /storage. So the token for
 * changes could not download a template to that storage.
 */
function repairStorageRoles(): readonly string[] {
  const isEarlierGrant = `$_->{ugid} eq q(${USER}) && $_->{roleid} eq q(${backupStorageRole('').name})`;
  const perlFilter = `print "$_->{path}\\n" for grep { ${isEarlierGrant} } @{decode_json $_}`;
  return [
    '# A role on one storage, from an earlier run, would hide BasculeStorage there.',
    `for P in $(pveum acl list --output-format json | perl -MJSON::PP -0777 -ne '${perlFilter}'); do give "$P" BasculeStorage; done`,
  ];
}
