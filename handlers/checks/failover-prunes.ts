import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Risk } from '../../src/core/plan.ts';
import { count } from '../../src/core/text/format.ts';
import { jobsOn, lostBackups, lostOf, type Pruning } from '../backup/parts/lost-backups.ts';
import { attempt } from '../parts/attempt.ts';
import { ANYWHERE, isSameHome } from '../parts/failover.ts';
import { homesOf } from './parts/homes.ts';
import { ruleText } from './parts/pruning-text.ts';

/** HA asks nobody when it moves a guest, and a backup job that is bound to the new node then prunes the guest's backups. */
export const failoverPrunes = defineCheck({
  name: 'failover-prunes',
  kinds: ['ha', 'ha-rule'],
  concerns(change) {
    if (change.kind === 'ha') return change.how !== 'remove';
    return change.home !== undefined;
  },
  async look(changes, context) {
    const { everything } = context;
    const [jobs, setup, guests, nodes] = await Promise.all([
      attempt(() => everything.backupJobs()),
      everything.haSetup(),
      everything.guests(),
      everything.nodes(),
    ]);
    // The check backups-end reports that the jobs cannot be read.
    if ('failed' in jobs) return {};
    const [before, after] = [homesOf(setup, []), homesOf(setup, changes)];
    const haChanges = context.changes.filter((change) => change.kind === 'ha');
    const leavingHa = haChanges.filter(({ how }) => how === 'remove').map(({ vmid }) => vmid);
    const jobsAfterFailover = guests.flatMap((guest) => {
      const home = after.get(guest.vmid) ?? ANYWHERE;
      const isNamed = changes.some((change) => change.kind === 'ha' && change.vmid === guest.vmid);
      const isChanged = isNamed || !isSameHome(before.get(guest.vmid) ?? ANYWHERE, home);
      if (!isChanged || leavingHa.includes(guest.vmid)) return [];
      const possibleNodes = home.strict ? home.nodes : nodes;
      return possibleNodes.map(({ name }) => jobsOn(name, guest, jobs.value));
    });
    const { known, unknown } = await lostBackups(jobsAfterFailover, context);
    const losses = known.filter((pruning) => lostOf(pruning).length > 0 && !pruning.onlyRotates);
    const lines = [
      ...losses.map((loss) => describeLoss(loss, context)),
      ...unknown.map(({ guest, storage }) => ({
        vmid: guest.vmid,
        says: `If HA takes ${context.label(guest)} to ${guest.node}, a backup job may DELETE its backups: ${storage} cannot be read.`,
      })),
    ];
    const risks = [...Map.groupBy(lines, ({ vmid }) => vmid)].map(
      ([vmid, ofGuest]): Risk => ({ code: 'failover-prunes', vmid, says: ofGuest.map(({ says }) => says).join(' ') }),
    );
    return { risks };
  },
});

function describeLoss(loss: Pruning, { label, sees }: CheckContext) {
  const { guest, rules, storage } = loss;
  const backups = sees(guest.vmid) ? `${count(lostOf(loss).length, 'backup')} of it` : 'backups of it';
  const jobs = rules.map(ruleText).join(' with ');
  return {
    vmid: guest.vmid,
    says: `If HA takes ${label(guest)} to ${guest.node}, backup ${jobs} DELETES ${backups} on ${storage}.`,
  };
}
