import { tokenIdOf } from '../../../adapters/proxmox/missing-privileges.ts';
import {
  BACKUP_RIGHTS_SHOW,
  isBackupPrivilege,
  privilegesBeyondLooking,
  takeBackupRightsLines,
} from '../../../adapters/proxmox/reading-token.ts';
import type { ClusterConnection } from '../../core/cluster/cluster.ts';
import { mayListBackups, type TokenPrivileges } from '../../core/pve/token-privileges.ts';
import { hasReadingTokenName } from '../../core/pve/token-series.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { prunePreviewPath } from '../../monitoring/known-backups/sources.ts';

/** Says whether a token that is meant to read can do more. In earlier releases, the one from `init` could delete backups. */
export function readingTokenFindings(
  about: string,
  token: string,
  held: TokenPrivileges,
  readonly: boolean,
): DoctorFinding[] {
  const tokenId = tokenIdOf(token);
  const isNamedForReading = hasReadingTokenName(tokenId);
  if (held.size === 0 || (!readonly && !isNamedForReading)) return [];
  const beyond = privilegesBeyondLooking(held);
  if (beyond.length === 0)
    return [{ about, state: 'ok', says: 'it can change and delete nothing, and so cannot open backups' }];

  if (!beyond.every(isBackupPrivilege)) {
    // A cluster that is switched to read-only for a while keeps its token for changes.
    if (!isNamedForReading) return [];
    const says = `it is meant to read, but has ${beyond.join(', ')}`;
    return [{ about, state: 'warning', says, remedy: 'take these away in Proxmox, Datacenter → Permissions' }];
  }
  const lines = takeBackupRightsLines(tokenId, held).join('; ');
  return [
    {
      about,
      state: 'warning',
      says: `it is meant to read, but with ${beyond.join(' and ')} it ${describeReach(beyond)}`,
      remedy: `backups are monitored without that; only ${BACKUP_RIGHTS_SHOW} need it. To take it away, type on a node: ${lines}`,
    },
  ];
}

function describeReach(privileges: readonly string[]): string {
  if (privileges.length > 1) return 'can make and DELETE backups';
  if (privileges.includes('VM.Backup')) return 'could make and DELETE backups, once it may write to a storage';
  return 'can fill storages';
}

/** Every right that would list backups can also delete them, so only the node account is recommended. */
export async function backupFileFindings(connection: ClusterConnection, hasSsh: boolean): Promise<DoctorFinding[]> {
  const reader = connection.reader();
  const [rights, storages] = await Promise.all([reader.permissions(), reader.backupStorages()]);
  const ids = storages.filter(({ id, type }) => type !== 'pbs' && !mayListBackups(rights, id)).map(({ id }) => id);
  // One answer shows the rule, and `local` wakes no NAS.
  const asked = ids.includes('local') ? 'local' : ids[0];
  if (asked === undefined) return [];
  const { status } = await connection.observe(prunePreviewPath((await reader.membership()).asked, asked));
  if (status !== 403) return [];
  const about = `${connection.name}: backup files`;
  const hidden = `Proxmox hides those on ${ids.join(', ')} from this token`;
  if (hasSsh) return [{ about, state: 'ok', says: `${hidden}, so the bot asks for them over SSH` }];
  const says = `${hidden}. Task logs show that backups were made, but not that they still exist`;
  return [
    {
      about,
      state: 'ok',
      says,
      remedy: 'to see the files, run bascule init --ssh. A read-only bot gets a key that can only read',
    },
  ];
}
