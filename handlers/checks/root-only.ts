import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { whyTokenCannotRestore } from '../guest/restore/root-commands.ts';
import { isRestore, type PlannedRestore, readPlannedRestores } from './changes/restores.ts';

/**
 * Some guests Proxmox does not restore for a token at all (pve-container 6.1, qemu-server 9.2, source). A hook script,
 * features, the devices of a container and the `args` of a VM come back unchecked.
 */
export const rootOnlyCheck = defineCheck({
  name: 'root-only',
  kinds: ['create', 'replace'],
  concerns: isRestore,
  async inspect(changes, context) {
    const restores = await readPlannedRestores(changes, context);
    return { risks: (await Promise.all(restores.map((restore) => rootOnlyDangers(restore, context)))).flat() };
  },
});

async function rootOnlyDangers(restore: PlannedRestore, context: CheckContext): Promise<readonly PlanDanger[]> {
  const { archived, asRoot, change, present } = restore;
  const { type, vmid } = change;
  // A container that is privileged already may stay so.
  const staysPrivileged = type === 'lxc' && present?.unprivileged === false;
  if (!staysPrivileged) {
    const why = await whyTokenCannotRestore(type, archived.setup, context, archived.hardwareRandom);
    if (why) throwRefusal('no-privilege', { why, next: asRoot });
  }
  const whyNoWayBack = present && (await whyTokenCannotRestore(type, present, context));
  if (!whyNoWayBack) return [];
  return [
    {
      code: 'root-way-back',
      says: `The bot may be unable to bring the guest’s present state back. ${whyNoWayBack}.`,
      vmid,
    },
  ];
}
