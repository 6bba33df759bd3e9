import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Risk } from '../../src/core/plan.ts';
import { count } from '../../src/core/text/format.ts';
import { jobsOn, lostBackups, lostOf, type Pruning } from '../backup/parts/lost-backups.ts';
import { ANYWHERE, isSameHome } from '../parts/failover.ts';
import { attempt } from '../parts/guests.ts';
import { homesOf } from './parts/homes.ts';
import { ruleText } from './parts/pruning-text.ts';

/** HA asks nobody when it moves a guest, and a backup job that is bound to the new node then prunes the guest's backups. */
export const failoverPrunes = defineCheck({
  name: 'failover-prunes',
  kinds: ['ha', 'ha-rule'],
  concerns: (change) => (change.kind === 'ha' ? change.how !== 'remove' : change.home !== undefined),
  async look(changes, context) {
    const { everything } = context;
    const [jobs, setup, guests, nodes] = await Promise.all([
      attempt(() => everything.backupJobs()),
      everything.haSetup(),
      everything.guests(),
      everything.nodes(),
    ]);
    // The check backups-end says so.
    if ('failed' in jobs) return {};
    const [before, after] = [homesOf(setup, []), homesOf(setup, changes)];
    const leaving = context.changes.flatMap((change) =>
      change.kind === 'ha' && change.how === 'remove' ? change.vmid : [],
    );
    const ways = guests.flatMap((guest) => {
      const home = after.get(guest.vmid) ?? ANYWHERE;
      const isNamed = changes.some((change) => change.kind === 'ha' && change.vmid === guest.vmid);
      const isChanged = isNamed || !isSameHome(before.get(guest.vmid) ?? ANYWHERE, home);
      if (!isChanged || leaving.includes(guest.vmid)) return [];
      return (home.strict ? home.nodes : nodes).map(({ name }) => jobsOn(name, guest, jobs.value));
    });
    const { known, unknown } = await lostBackups(ways, context);
    const lines = [
      ...known.filter((one) => lostOf(one).length > 0 && !one.onlyRotates).map((one) => lineOf(one, context)),
      ...unknown.map(({ guest, storage }) => ({
        vmid: guest.vmid,
        says: `If HA takes ${context.label(guest)} to ${guest.node}, a backup job may DELETE its backups: ${storage} cannot be read.`,
      })),
    ];
    const risks = [...Map.groupBy(lines, ({ vmid }) => vmid)].map(
      ([vmid, own]): Risk => ({ code: 'failover-prunes', vmid, says: own.map(({ says }) => says).join(' ') }),
    );
    return { risks };
  },
});

function lineOf(loss: Pruning, { label, sees }: CheckContext) {
  const { guest, rules, storage } = loss;
  const which = sees(guest.vmid) ? `${count(lostOf(loss).length, 'backup')} of it` : 'backups of it';
  const jobs = rules.map(ruleText).join(' with ');
  return {
    vmid: guest.vmid,
    says: `If HA takes ${label(guest)} to ${guest.node}, backup ${jobs} DELETES ${which} on ${storage}.`,
  };
}
