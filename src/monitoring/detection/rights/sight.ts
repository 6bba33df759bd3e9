import type { DetectorWorld } from '../../../core/alerts/news.ts';
import { findMonitoringGaps, mayAudit, privilegesAt, type RightsTable } from '../../../core/site/monitoring-rights.ts';

/** Decides whether it proves anything that a list lacks something. A source is `pve` or `pbs:<name>`. */

export const rightsSourceOf = (via: string): string => (via.startsWith('pbs:') ? via : 'pve');

type Sight = Pick<DetectorWorld, 'rights'>;

/** The poller reads the rights before a list that lacks something. A recording without them gets those of Audit. */
const RIGHTS_OF_RECORDINGS: RightsTable = { '/': { 'VM.Audit': true, 'Datastore.Audit': true, 'Sys.Audit': true } };

export function wouldBeListed({ rights }: Sight, source: string, path: string): boolean {
  const { table, isGapAccepted } = rights?.[source] ?? { table: RIGHTS_OF_RECORDINGS };
  // Where the config accepts a gap, the guests and storages that fall into it are given up.
  if (isGapAccepted && /^\/(vms|storage)\//.test(path)) return true;
  return table !== undefined && mayAudit(table, path);
}

export const isGuestOutOfSight = (world: Sight & Pick<DetectorWorld, 'guests'>, vmid: number): boolean =>
  !wouldBeListed(world, 'pve', `/vms/${vmid}`) && vmid in world.guests;

/**
 * Says whether the list of a storage would show backups, or those of one guest. Where the token may list none there,
 * another source has made the list, with all guests.
 */
export function wouldBackupsBeListed({ rights }: Sight, storage: string, vmid?: number): boolean {
  const table = rights?.['pve']?.table;
  if (!table || !mayAudit(table, `/storage/${storage}`)) return false;
  const onStorage = privilegesAt(table, `/storage/${storage}`);
  if (vmid === undefined || 'Datastore.Allocate' in onStorage || !('Datastore.AllocateSpace' in onStorage)) return true;
  return (
    'VM.Backup' in privilegesAt(table, `/vms/${vmid}`) || !Object.values(table).some((held) => 'VM.Backup' in held)
  );
}

/** `key` is `nas`, `ovh1/local` or `pbs:vault/main`. */
export function isStorageOutOfSight(world: Sight, key: string): boolean {
  const [first = '', name = first] = key.split('/');
  const source = rightsSourceOf(first);
  return !wouldBeListed(world, source, `${source === 'pve' ? '/storage' : '/datastore'}/${name}`);
}

/** Names the backup servers whose token sees no whole datastore, or has lost one that it saw. */
export function serversWithHiddenDatastores(world: Pick<DetectorWorld, 'rights' | 'datastores'>): string[] {
  return Object.entries(world.rights ?? {}).flatMap(([source, { table }]) => {
    if (source === 'pve' || !table) return [];
    const seesNone = findMonitoringGaps('pbs', table, '').some((gap) => gap.path === '/datastore' && !gap.isPartial);
    const hasLostOne = world.datastores?.[source]?.some((name) => isStorageOutOfSight(world, `${source}/${name}`));
    return seesNone || hasLostOne ? source.slice('pbs:'.length) : [];
  });
}

/** The key of the alert about missing rights, and of its entry in `systems.ignore`. */
export const missingRightsKey = (source: string): string => `unanswered/rights/${source.replace(':', '/')}`;
