import { fail } from '../../src/core/failure.ts';
import { removeRightsLine } from './replace-token.ts';
import { NOTIFICATION_MATCHER, NOTIFICATION_TARGET } from './setup-text.ts';

/**
 * These scripts take away what `bascule init` and `bascule setup pve` have made. Each can run again. Tokens and rights
 * are deleted one by one, since a Backup Server may keep those of a deleted user for the next one of that name.
 */

/** A list is always read into a variable first, so that a failure to read it stops the script. */
const bashScript = (body: string): string => `bash <<'BASCULE_END'
{
set -euf -o pipefail
rows() { perl -MJSON::PP -0777 -ne 'for (@{decode_json $_}) { print "$_\\n" for do { '"$1"' } }'; }
has() { grep -qxF -- "$1" <<<"$2"; }
${body}
} </dev/null
BASCULE_END
`;

/** The secret stays out of the script. */
function readTokenId(token: string): { readonly user: string; readonly name: string } {
  const [, user, name] = /^(\w[\w.+@-]*@[\w.-]+)!(\w[\w.-]*)[=:]/.exec(token) ?? [];
  if (user && name) return { user, name };
  return fail('bad-input', {
    what: 'Nothing was removed',
    why: 'a token in the config does not begin with a plain user@realm!id',
    next: 'delete that token in Proxmox yourself, and its server in the config',
  });
}

/** Of a user that the site has made, only the bot's token goes. A role that others were given stays. */
export function pveRemovalScript(token: string): string {
  const { user, name } = readTokenId(token);
  return bashScript(`tokens() { pveum user token list "$1" --output-format json | rows '$_->{tokenid}'; }
drop() {
  ${removeRightsLine('pve', '"$1!$2"')}
  pveum user token remove "$1" "$2"; echo "removed the token $2 of $1"
}
USERS=$(pveum user list --output-format json | rows '$_->{userid}')
if has '${user}' "$USERS"; then
  TOKENS=$(tokens '${user}')
  if has '${name}' "$TOKENS"; then drop '${user}' '${name}'; fi
fi
if has bascule@pve "$USERS"; then
  TOKENS=$(tokens bascule@pve)
  for T in $TOKENS; do drop bascule@pve "$T"; done
  pveum user delete bascule@pve
  echo 'removed the user bascule@pve'
fi
GIVEN=$(pveum acl list --output-format json | rows '$_->{ugid} =~ /^bascule\\@pve(!|$)/ ? () : $_->{roleid}')
ROLES=$(pveum role list --output-format json | rows 'grep { /^Bascule[A-Z]/ } $_->{roleid}')
for R in $ROLES; do
  if has "$R" "$GIVEN"; then echo "kept the role $R, which somebody else has"; continue; fi
  pveum role delete "$R"
  echo "removed the role $R"
done
# Webhooks came with Proxmox VE 8.3.
case "$(pveversion)" in pve-manager/8.[012].*) exit 0 ;; esac
for P in matchers/${NOTIFICATION_MATCHER} endpoints/webhook/${NOTIFICATION_TARGET}; do
  NAMES=$(pvesh get "/cluster/notifications/\${P%/*}" --output-format json | rows '$_->{name}')
  if has "\${P##*/}" "$NAMES"; then pvesh delete "/cluster/notifications/$P"; echo "removed notifications/$P"; fi
done`);
}

export function pbsRemovalScript(token: string): string {
  const { user, name } = readTokenId(token);
  return bashScript(`tokens() { proxmox-backup-manager user list-tokens "$1" --output-format json | rows '$_->{tokenid} =~ s/.*!//r'; }
drop() { proxmox-backup-manager user delete-token "$1" "$2"; echo "removed the token $2 of $1"; }
RIGHTS=$(proxmox-backup-manager acl list --output-format json | rows 'join " ", @$_{qw(ugid roleid path)}')
while read -r ID ROLE WHERE; do
  case $ID in bascule@pbs | 'bascule@pbs!'* | '${user}!${name}')
    proxmox-backup-manager acl update "$WHERE" "$ROLE" --auth-id "$ID" --delete true </dev/null ;;
  esac
done <<<"$RIGHTS"
USERS=$(proxmox-backup-manager user list --output-format json | rows '$_->{userid}')
if has '${user}' "$USERS"; then
  TOKENS=$(tokens '${user}')
  if has '${name}' "$TOKENS"; then drop '${user}' '${name}'; fi
fi
if has bascule@pbs "$USERS"; then
  TOKENS=$(tokens bascule@pbs)
  for T in $TOKENS; do drop bascule@pbs "$T"; done
  proxmox-backup-manager user remove bascule@pbs
  echo 'removed the user bascule@pbs'
fi`);
}
