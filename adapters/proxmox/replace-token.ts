import { fail } from '../../src/core/failure.ts';
import { TOKEN_GENERATION_MARK, tokenSeriesOf } from '../../src/core/pve/token-series.ts';
import type { ProxmoxProduct } from '../../src/core/site/monitoring-rights.ts';
import { chooseExpiryLines, READ_TOKEN_POLICY } from './token-expiry.ts';

/** These scripts make the successor of an API token, and delete a token. Root runs them on a node or a Backup Server. */

const COMMANDS = {
  pve: {
    program: 'pveum',
    list: 'user token list',
    remove: 'user token remove',
    add: "qw(user token add), $user, $name, '--privsep', $old->{privsep} // 1, qw(--output-format json)",
    give: "qw(acl modify), $_->{path}, '--roles', $_->{roleid}, '--tokens', $id",
    take: 'qw(acl delete), $_->{path}, q(--roles), $_->{roleid}, q(--tokens), $_->{ugid}',
    policy: READ_TOKEN_POLICY,
    separator: '=',
  },
  pbs: {
    program: 'proxmox-backup-manager',
    list: 'user list-tokens',
    remove: 'user delete-token',
    add: 'qw(user generate-token), $user, $name',
    give: "qw(acl update), $_->{path}, $_->{roleid}, '--auth-id', $id",
    take: 'qw(acl update), $_->{path}, $_->{roleid}, q(--auth-id), $_->{ugid}, qw(--delete true)',
    policy: 'undef',
    separator: ':',
  },
} as const;

/** An id comes from a file or an API and ends in a script for root, so it may hold nothing that a shell reads. */
function splitTokenId(id: string): { readonly user: string; readonly name: string } {
  const [, user, name] = /^(\w[\w.@-]*)!([A-Za-z][\w.-]*)$/.exec(id) ?? [];
  if (user && name) return { user, name };
  return fail('bad-input', {
    what: 'No script was written',
    why: 'the id of the token has unusual characters',
    next: 'make and delete tokens in the web interface of Proxmox, under API Tokens',
  });
}

/**
 * Proxmox VE keeps the rights of a deleted token in `user.cfg`, and all its programs then warn of them. `quotedId` is a
 * word of the shell.
 */
export function removeRightsLine(product: ProxmoxProduct, quotedId: string): string {
  const { program, take } = COMMANDS[product];
  const perl = `system(q(${program}), ${take}) and exit 1 for grep { $_->{ugid} eq $ENV{ID} } @{decode_json $_}`;
  return `${program} acl list --output-format json | ID=${quotedId} perl -MJSON::PP -0777 -ne '${perl}'`;
}

/** The token goes even if its rights could not be removed, since its secret may have leaked. */
export function removeTokenLine(product: ProxmoxProduct, id: string): string {
  const { user, name } = splitTokenId(id);
  const { program, remove } = COMMANDS[product];
  return `${removeRightsLine(product, `'${id}'`)}; ${program} ${remove} ${user} ${name}`;
}

/** Proxmox forgets the rights of a deleted token. This says what its successor gets then. */
export interface DeletedTokenRights {
  /** The user of a token for changes was given each right too. A reading token must not get all of those. */
  readonly takesUsersRights: boolean;
  /** This runs if there are no rights to copy. */
  readonly setupScript: string;
}

const EXIT_CODE_NOTHING_TO_COPY = 200;

/** The new token gets the old one's user, ACL entries and privilege separation, and a renewed expiry date. */
export function successorTokenScript(product: ProxmoxProduct, oldId: string, ifDeleted?: DeletedTokenRights): string {
  const { program, list, add, give, policy, separator } = COMMANDS[product];
  const { user, name } = splitTokenId(oldId);
  const copy = String.raw`perl - <<'BASCULE_END'
use strict; use JSON::PP;
sub run { open(my $out, '-|', '${program}', @_) or die "${program}: $!\n"; local $/; my $text = <$out>; close $out or exit 1; $text }
sub rows { @{ decode_json(run(@_, qw(--output-format json))) } }
my ($user, $old_name, $series) = qw(${user} ${name} ${tokenSeriesOf(name)});
my $has_user = grep { $_->{userid} eq $user } rows(qw(user list));
my %tokens = map { ($_->{tokenid} =~ s/.*!//r, $_) } $has_user ? rows(qw(${list}), $user) : ();
my $old = $tokens{$old_name};
my $model = ${ifDeleted?.takesUsersRights ? '$old ? "$user!$old_name" : $user' : '"$user!$old_name"'};
my @rights = grep { $_->{ugid} eq $model } rows(qw(acl list));
unless ($old || ($has_user && @rights)) { warn "There are no rights of $model to copy.\n"; exit ${EXIT_CODE_NOTHING_TO_COPY} }
my ($name, $number) = ($series, 1);
$name = "$series${TOKEN_GENERATION_MARK}" . ++$number while $tokens{$name};
my $id = "$user!$name";
${chooseExpiryLines(policy, '($old->{expire} // 0) > time ? $old->{expire} : 0').join('\n')}
my ($secret) = run(${add}, @expiry) =~ /"value" *: *"([^"]+)"/ or die "$id got no secret\n";
run(${give}, '--propagate', $_->{propagate} ? 1 : 0) for @rights;
print "\nPaste this line where bascule init asks for it:\n", $id, '${separator}', "$secret\n";
BASCULE_END`;
  if (!ifDeleted) return copy;
  return `if ${copy}\nthen :; else [ $? = ${EXIT_CODE_NOTHING_TO_COPY} ] && ${ifDeleted.setupScript}\nfi`;
}
