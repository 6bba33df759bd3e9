import { howToAddKey } from '../../../src/core/backups/missing-key.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { quoteForShell } from '../../../src/core/text/shell-word.ts';
import { addStorageCommand } from '../../recovery/page/backups-section.ts';
import type { SetAsideRefusal } from './judge.ts';
import type { RestoreRoute } from './other-clusters.ts';

/** Words why a guest is not set aside. A list posts this with its plan, so it does not name the other cluster. */

type Words = { readonly why: string; readonly next: CardText };

const ONLY_SHUT_DOWN = 'to only shut it down, leave aside: out';

export function describeSetAsideRefusal(verdict: SetAsideRefusal, cluster: string): Words {
  switch (verdict.refusal) {
    case 'hosts-bot':
      return { why: 'Bascule seems to run in this guest, and could not bring it back', next: 'move it in Proxmox' };
    case 'stale':
      return {
        why: 'Its copy in another cluster has newer data, and a backup of this stale one would pass for the newest',
        next: 'leave backup: out. Its disks are kept',
      };
    case 'nowhere-to-go':
      return {
        why: 'It has no copy in another cluster, and no backup storage on a server that another cluster could read',
        next: ONLY_SHUT_DOWN,
      };
    case 'no-backup':
      return { why: 'It has no backup that another cluster could restore', next: 'add backup:yes' };
    case 'cannot-restore':
      return describeObstacle(verdict.route, cluster);
  }
}

function describeObstacle({ obstacle, place }: RestoreRoute, cluster: string): Words {
  const cannotRead = `The other cluster cannot read the backups on ${place.id}`;
  switch (obstacle?.kind) {
    case 'lacks-storage': {
      // The other cluster may use the id for a namespace of its own.
      const line = addStorageCommand({ ...place, id: `${place.id}-${cluster}` });
      const key = place.encrypted ? ` Its key file is /etc/pve/priv/storage/${place.id}.enc of this cluster.` : '';
      return {
        why: `${cannotRead}: it lacks that storage.${key}`,
        next: cardText`as root on one of its nodes: ${asCode(line)}`,
      };
    }
    case 'sees-no-backup': {
      const { datastore, namespace } = place.settings;
      if (!datastore) return { why: cannotRead, next: 'check that storage in the other cluster' };
      const path = quoteForShell(['/datastore', datastore, ...(namespace ? [namespace] : [])].join('/'));
      const line = `proxmox-backup-manager acl update ${path} DatastoreReader --auth-id ${quoteForShell(obstacle.user ?? 'USER')}`;
      return {
        why: `${cannotRead}: its user does not see them`,
        next: cardText`as root on the Backup Server: ${asCode(line)}`,
      };
    }
    case 'lacks-key':
      return { why: `${cannotRead}: it lacks their key`, next: `in that cluster, ${howToAddKey(place.id)}` };
    case 'does-not-fit':
      return {
        why: `The other cluster could not take it. ${obstacle.why}`,
        next: `fix that and ask again. Or, ${ONLY_SHUT_DOWN}`,
      };
    case 'needs-root':
      return { why: obstacle.why, next: 'shut it down, back it up, and restore it as root in the other cluster' };
    case 'not-allowed':
      return { why: 'The other cluster shows no backup of it that you may restore', next: 'ask an admin' };
    default:
      return { why: 'The other cluster does not answer', next: 'ask again when it does' };
  }
}
