import { z } from 'zod';
import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { countsAsPrivileged } from '../../src/core/node-program/privileged-containers.ts';
import { isRecordWrite } from '../../src/core/plans/effects.ts';
import type { Plan } from '../../src/core/plans/plan.ts';
import { GRANT_RECORDS, QUEUED_GRANT_RECORDS } from '../../src/core/store/kept-records.ts';
import { guestsOfChanges } from './changes/guests.ts';
import { privilegedRootDangers, ROOT_ON_NODE } from './changes/privileged.ts';

/**
 * Whoever approves a privileged container, or root in one, approves a way to root on its node. Access that returns with
 * an older file or disk is found by the checks `file-access` and `old-access`, which name this danger too.
 */
export const privilegedRootCheck = defineCheck({
  name: 'privileged-root',
  kinds: ['create', 'replace', 'access', 'run-script'],
  concerns: (change) => change.kind !== 'access' || change.how === 'give',
  async inspect(changes, context) {
    const creations = changes.filter((change) => change.kind === 'create' || change.kind === 'replace');
    const asRoot = changes.filter(
      ({ kind, vmid }) => kind === 'run-script' || (kind === 'access' && givesRoot(vmid, context.plan)),
    );
    const risks = await Promise.all([
      ...creations.map(async (change) => {
        if (!(await leavesPrivilegedContainer(change, context))) return [];
        const says = `The container will be privileged: ${ROOT_ON_NODE}.`;
        return [{ code: 'privileged-root' as const, vmid: change.vmid, says }];
      }),
      ...guestsOfChanges(asRoot, context).map((guest) => privilegedRootDangers(guest, context)),
    ]);
    return { risks: risks.flat() };
  },
});

const grantWithSudo = z.object({ vmid: z.number(), sudo: z.literal(true) });

/** The danger `sudo` is one of the whole plan. Among several guests, their grants tell which ones it is about. */
function givesRoot(vmid: number, { risks, steps, target }: Plan): boolean {
  if (!risks.some(({ code }) => code === 'sudo')) return false;
  if (target.vmid === vmid) return true;
  return steps.some(
    ({ call }) =>
      isRecordWrite(call) &&
      (call.shelf === GRANT_RECORDS || call.shelf === QUEUED_GRANT_RECORDS) &&
      grantWithSudo.safeParse(call.value).data?.vmid === vmid,
  );
}

async function leavesPrivilegedContainer(
  { backup, given, node, original, type, vmid }: ChangeOf<'create' | 'replace'>,
  { changes, configured, everything }: CheckContext,
): Promise<boolean> {
  // Nobody gets into the copy of a backup test, which the same run destroys.
  if (type !== 'lxc' || changes.some((other) => other.kind === 'destroy' && other.vmid === vmid)) return false;
  const cloned = original !== undefined && configured(original);
  if (cloned) return countsAsPrivileged(cloned);
  if (backup === undefined || 'unprivileged' in given) return given['unprivileged'] !== '1';
  // The id map of the backup does not count, because Proxmox restores it only for root.
  return !(await everything.backupGuest(node, backup)).setup.unprivileged;
}
