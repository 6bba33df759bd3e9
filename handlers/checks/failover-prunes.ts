import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { haAllowsNode } from '../../src/core/ha/ha-moves.ts';
import { NO_NODE_PREFERENCE } from '../../src/core/ha/survival.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { countOf } from '../../src/core/text/format.ts';
import { backupsLostBy, jobsAfterMove, type Pruning, predictLostBackups } from '../backup/losses/lost-backups.ts';
import { attempt } from '../cluster/reading/attempt.ts';
import { isSamePreference } from '../ha/survival/ha-forecast.ts';
import { describePruneRule } from './backups/pruning-text.ts';
import { preferencesAfter } from './changes/ha-preferences.ts';

/** HA asks nobody when it moves a guest, and a backup job that is bound to the new node then prunes the guest's backups. */
export const failoverPrunesCheck = defineCheck({
  name: 'failover-prunes',
  kinds: ['ha', 'ha-rule'],
  concerns: (change) => change.kind !== 'ha' || change.how !== 'remove',
  async inspect(changes, context) {
    const { everything } = context;
    const [jobs, setup, guests, nodes] = await Promise.all([
      attempt(() => everything.backupJobs()),
      everything.haSetup(),
      everything.guests(),
      everything.nodes(),
    ]);
    // The check backups-end reports that the jobs cannot be read.
    if ('failed' in jobs) return {};
    const [before, after] = [preferencesAfter(setup, []), preferencesAfter(setup, changes)];
    const haChanges = context.changes.filter((change) => change.kind === 'ha');
    const leavingHa = haChanges.filter(({ how }) => how === 'remove').map(({ vmid }) => vmid);
    const jobsAfterFailover = guests.flatMap((guest) => {
      const home = after.get(guest.vmid) ?? NO_NODE_PREFERENCE;
      const isNamed = changes.some((change) => change.kind === 'ha' && change.vmid === guest.vmid);
      const isChanged = isNamed || !isSamePreference(before.get(guest.vmid) ?? NO_NODE_PREFERENCE, home);
      if (!isChanged || leavingHa.includes(guest.vmid)) return [];
      const possibleNodes = nodes.filter(({ name }) => haAllowsNode(home, name));
      return possibleNodes.map(({ name }) => jobsAfterMove(name, guest, jobs.value));
    });
    const { known, unknown } = await predictLostBackups(jobsAfterFailover, context);
    const losses = known.filter((pruning) => backupsLostBy(pruning).length > 0 && !pruning.onlyRotates);
    const lines = [
      ...losses.map((loss) => describeLoss(loss, context)),
      ...unknown.map(({ guest, storage }) => ({
        vmid: guest.vmid,
        says: `If HA takes ${context.label(guest)} to ${guest.node}, a backup job may delete its backups: ${storage} cannot be read.`,
      })),
    ];
    const risks = [...Map.groupBy(lines, ({ vmid }) => vmid)].map(
      ([vmid, ofGuest]): PlanDanger => ({
        code: 'failover-prunes',
        vmid,
        says: ofGuest.map(({ says }) => says).join(' '),
      }),
    );
    return { risks };
  },
});

function describeLoss(loss: Pruning, { label, sees }: CheckContext) {
  const { guest, rules, storage } = loss;
  const backups = sees(guest.vmid) ? `${countOf(backupsLostBy(loss).length, 'backup')} of it` : 'backups of it';
  const jobs = rules.map(describePruneRule).join(' with ');
  return {
    vmid: guest.vmid,
    says: `If HA takes ${label(guest)} to ${guest.node}, backup ${jobs} deletes ${backups} on ${storage}.`,
  };
}
