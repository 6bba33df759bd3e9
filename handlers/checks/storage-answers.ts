import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { asRefusal, throwRefusal } from '../../src/core/failure.ts';
import { describeSilentStorage } from '../../src/core/pve/silent-storage.ts';

const KINDS = ['create', 'replace', 'move', 'add-disk', 'move-disk', 'resize-disk'] as const;
type Change = ChangeOf<(typeof KINDS)[number]>;

/**
 * Commands choose storages by what Proxmox last reported, and it reports one that has failed as available for five more
 * minutes. So the storages that a plan works on are asked themselves, and no others.
 */
export const storageAnswersCheck = defineCheck({
  name: 'storage-answers',
  kinds: KINDS,
  async inspect(changes, context) {
    const { everything } = context;
    const online = (await everything.nodes()).filter((node) => node.online).map(({ name }) => name);
    const byNode = Map.groupBy(changes, (change) => nodeOf(change, context));
    await Promise.all(
      online.map(async (node) => {
        const ids = (byNode.get(node) ?? []).flatMap((change) => storagesOf(change, context));
        if (ids.length === 0) return;
        const [reported, now] = await asRefusal(() =>
          Promise.all([everything.storages(node), everything.storages(node, ids)]),
        );
        // Of one that is reported as not active, the command and the other checks have more to say.
        const failed = now.find(({ id, active }) => !active && reported.some((was) => was.id === id && was.active));
        if (failed) throwRefusal('unavailable', { ...describeSilentStorage(node, failed.id) });
      }),
    );
    return {};
  },
});

function nodeOf(change: Change, context: CheckContext): string | undefined {
  if (change.kind === 'create' || change.kind === 'replace') return change.node;
  if (change.kind === 'move') return change.target;
  return context.guest(change.vmid)?.node;
}

/** The parameters that name a storage, alone or before a colon. */
const STORAGE_PARAMETER = /^(storage|ostemplate|rootfs|(mp|scsi|sata|virtio|ide|efidisk|tpmstate)\d+)$/;

function storagesOf(change: Change, context: CheckContext): readonly (string | undefined)[] {
  const volumes = context.configured(change.vmid)?.volumes ?? [];
  switch (change.kind) {
    case 'create':
    case 'replace': {
      const given = Object.entries(change.given).filter(([key]) => STORAGE_PARAMETER.test(key));
      return [change.backup, ...given.map(([, value]) => value)].map((value) => value?.split(':')[0]);
    }
    case 'move':
      return volumes.map(({ storage }) => storage);
    case 'add-disk':
      return [change.storage];
    case 'move-disk':
      return [change.storage, change.volid.split(':')[0]];
    case 'resize-disk':
      return [volumes.find(({ key }) => key === change.disk)?.storage];
  }
}
