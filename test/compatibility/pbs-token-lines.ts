/** The lines that `bascule init` printed in earlier releases. Their tokens lack the role RemoteAudit. */
export const RELEASED_PBS_TOKEN_LINES = String.raw`bash <<'BASCULE_END'
{
set -euo pipefail
USERS=$(proxmox-backup-manager user list --output-format json)
case "$USERS" in *'"bascule@pbs"'*) ;; *) proxmox-backup-manager user create bascule@pbs --comment 'Bascule, the chat bot' ;; esac
TOKENS=$(proxmox-backup-manager user list-tokens bascule@pbs --output-format json)
NAME=watch; N=2
while [[ "$TOKENS" == *'!'"$NAME"'"'* ]]; do NAME=watch-$N; N=$((N+1)); done
ID='bascule@pbs!'"$NAME"
SECRET=$(proxmox-backup-manager user generate-token bascule@pbs "$NAME" | sed -nE 's/.*"value" *: *"([^"]*)".*/\1/p')
proxmox-backup-manager acl update / Audit --auth-id bascule@pbs
proxmox-backup-manager acl update / Audit --auth-id "$ID"
printf '\nPaste this line where bascule init asks for it:\n%s:%s\n' "$ID" "$SECRET"
} </dev/null
BASCULE_END`;
