import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { GuestDetail } from '../../src/core/cluster.ts';
import { fail } from '../../src/core/failure.ts';
import type { Risk } from '../../src/core/plan.ts';
import { allInSlices } from '../../src/core/slices.ts';
import {
  ANYWHERE,
  failover,
  type Holdings,
  type Home,
  isSameHome,
  landings,
  readWithHoldings,
  WITH_OLD_DATA,
} from '../parts/failover.ts';
import { haSid } from '../parts/risks.ts';
import { risksOfGuest } from './parts/guests.ts';
import { homesOf } from './parts/homes.ts';

/** When a node fails, HA takes its guests wherever their rules allow, and does not look whether they can start there. */
export const haCanStart = defineCheck({
  name: 'ha-can-start',
  kinds: ['ha', 'ha-rule'],
  concerns: (change) => change.kind === 'ha-rule' || (change.how !== 'remove' && change.state !== 'ignored'),
  async look(changes, context) {
    const { everything, reader } = context;
    const [setup, services, guests, visible] = await Promise.all([
      everything.haSetup(),
      everything.haServices(),
      everything.guests(),
      reader.guests(),
    ]);
    const [before, after] = [homesOf(setup, []), homesOf(setup, changes)];
    const ordered = context.changes.filter((change) => change.kind === 'ha');
    const ignored = new Set(services.filter(({ requested }) => requested === 'ignored').map(({ sid }) => sid));
    const concerned = guests.filter((guest) => {
      const order = ordered.findLast(({ vmid }) => vmid === guest.vmid);
      if (order?.how === 'remove' || order?.state === 'ignored') return false;
      if (ignored.has(haSid(guest)) && order?.state === undefined) return false;
      return order !== undefined || !isSameHome(before.get(guest.vmid) ?? ANYWHERE, after.get(guest.vmid) ?? ANYWHERE);
    });
    const risks = await allInSlices(concerned, async (listed) => {
      const [guest, holdings] = await readWithHoldings(listed, everything);
      if (ordered.some(({ vmid, how }) => vmid === guest.vmid && how === 'add'))
        runsElsewhere(guest, holdings, context);
      const found = dangersOf(guest, after.get(guest.vmid) ?? ANYWHERE, holdings);
      return risksOfGuest(
        guest,
        found,
        visible.some(({ vmid }) => vmid === guest.vmid),
        context,
      );
    });
    return { risks: risks.flat() };
  },
});

/** Under HA a guest that can run on no other node only gains the dangers of fencing. */
function runsElsewhere(guest: GuestDetail, holdings: Holdings, { root, what }: CheckContext): void {
  const others = landings(guest, holdings).filter(({ node }) => node !== guest.node);
  if (others.some(({ lacks }) => !lacks)) return;
  const isUp = (node: string) => holdings.nodes.some(({ name, online }) => name === node && online);
  // The node that lacks least tells best what to do.
  const nearest =
    others.find(({ lacks }) => lacks?.paused) ??
    others.find(({ node }) => holdings.jobs.some((job) => job.guest === guest.vmid && job.target === node)) ??
    others.find(({ node, lacks }) => lacks?.kind === 'disk' && isUp(node)) ??
    others[0];
  if (!nearest?.lacks) return;
  const { kind, paused, why, next = 'leave it without HA, or give another node what it lacks' } = nearest.lacks;
  const copy = paused
    ? `copy what only ${nearest.node} may still have, then ${root}replication enable job:${paused}`
    : `replicate it first: ${root}replication add vmid:${guest.vmid} target:${nearest.node}`;
  fail('conflict', { what, why: `It can run only on ${guest.node}: ${why}`, next: kind === 'disk' ? copy : next });
}

function dangersOf(guest: GuestDetail, home: Home, holdings: Holdings): readonly Risk[] {
  const { astray, later, doubts } = failover(guest, home, holdings);
  const [lost] = [...astray, ...later];
  if (!lost?.lacks) return doubts;
  const outcome = lost.lacks.paused ? WITH_OLD_DATA : 'does NOT start';
  const says = `HA may move it to ${lost.node} when a node fails, and there it ${outcome}: ${lost.lacks.why}.`;
  return [{ code: 'ha-no-disks', says }, ...doubts];
}
