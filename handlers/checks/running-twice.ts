import { toSeconds } from '../../src/core/basics/time-units.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import { Failed, throwRefusal } from '../../src/core/failure.ts';
import { otherNodeOfJob } from '../../src/core/ha/old-copies.ts';
import type { PlanGuard } from '../../src/core/plans/plan.ts';
import { stopSecondCopyCommand } from '../../src/core/pve/second-copy.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';

/**
 * A node that was cut off goes on running a guest that was started elsewhere meanwhile, also after its return. No list of
 * Proxmox shows that copy, but its node still has its network card (PVE 9.2). Replication would write over the disk that it
 * uses, and the newer data may be there.
 */
export const runningTwiceCheck = defineCheck({
  name: 'running-twice',
  kinds: ['replication'],
  concerns: ({ how }) => how !== 'disable',
  async inspect(changes, context) {
    const jobs = await context.everything.replicationJobs();
    const guards = changes.map(async ({ vmid, job: id, how }) => {
      const [guest, job] = [context.guest(vmid), jobs.find((candidate) => candidate.id === id)];
      // A new job is refused wherever its target has a disk of the guest, so nothing can run there.
      if (!guest || !job) return [];
      const node = otherNodeOfJob(job, guest);
      await assertNoSecondCopy(guest, node, context);
      // Removing or changing a job must also work while its target is away.
      if (how === 'remove' || how === 'change') return [];
      return [await requireSecondCopyDetectable(guest, node, job.id, context)];
    });
    return { guards: (await Promise.all(guards)).flat() };
  },
});

async function assertNoSecondCopy(guest: Guest, node: string, context: CheckContext): Promise<void> {
  if (!(await isOnline(node, context)) || !(await vmidsWithCardOn(node, guest, context)).includes(guest.vmid)) return;
  const { label } = context;
  if (guest.lock === 'migrate')
    throwRefusal('conflict', { why: `${label(guest)} is being moved`, next: 'try again when it has arrived' });
  throwRefusal('conflict', {
    why: `A second copy of ${label(guest)} runs on ${node}. Its data there would be overwritten, and may be newer`,
    next: cardText`stop that copy on ${node}, as root: ${asCode(stopSecondCopyCommand(guest))}. Then compare the data of both copies of ${guest.vmid} before you ask again`,
  });
}

/** Refuses where nobody can know whether a second copy runs. */
async function requireSecondCopyDetectable(
  guest: Guest,
  node: string,
  job: string,
  context: CheckContext,
): Promise<PlanGuard> {
  const { configured, label } = context;
  const unknown = `so it is unknown whether a second copy of ${label(guest)} runs there`;
  if (!(await isOnline(node, context))) {
    const next = `wait until ${node} is back, then ask again`;
    throwRefusal('unavailable', { why: `${node} is unreachable, ${unknown}`, next, nodes: [node] });
  }
  const { networks } = configured(guest.vmid) ?? (await context.everything.guestDetail(guest));
  if (networks.length === 0 && !(await isSecondCopyRuledOut(node, guest, job, context))) {
    const checkCommand = guest.type === 'lxc' ? `lxc-info -n ${guest.vmid}` : `cat /run/qemu-server/${guest.vmid}.pid`;
    throwRefusal('conflict', {
      why: `${label(guest)} has no network card, and only by that Proxmox shows what runs on ${node}, ${unknown}`,
      next: cardText`check on ${node}, as root: ${asCode(checkCommand)}. If it does not run there, do this in Proxmox, under Replication`,
    });
  }
  return `no-second-copy:${node}`;
}

/** No second copy survives a boot of its node. A job that already runs from here has nothing newer left to overwrite. */
async function isSecondCopyRuledOut(node: string, guest: Guest, job: string, { everything, clock }: CheckContext) {
  // The node itself is asked, since the cluster's list shows an old uptime for a while after a node rejoins.
  const { uptime = 0 } = await everything.node(node);
  if (uptime > 0 && uptime < (guest.uptime ?? 0)) return true;
  if ((await everything.replicationState(guest.node)).some(({ id, lastGoodRun }) => id === job && lastGoodRun > 0))
    return true;
  // The guest may have been stopped or restarted since its failover.
  const bootedAt = toSeconds(clock.now()) - uptime;
  const startsOn = async (name: string) =>
    (await everything.tasks(name, { since: 0, vmid: guest.vmid })).tasks.flatMap(({ type, start }) =>
      /^(qm|vz)start$/.test(type) ? start : [],
    );
  const [here, there] = await Promise.all([startsOn(guest.node), startsOn(node)]);
  return uptime > 0 && [...here, ...there].some((at) => at < bootedAt) && there.every((at) => at < bootedAt);
}

const isOnline = async (node: string, { everything }: CheckContext): Promise<boolean> =>
  (await everything.nodes()).some(({ name, online }) => name === node && online);

async function vmidsWithCardOn(node: string, guest: Guest, { everything, label }: CheckContext) {
  try {
    return await everything.vmidsWithInterfacesOn(node);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    const why = `Whether a second copy of ${label(guest)} runs on ${node} cannot be checked: ${error.why}`;
    return throwRefusal(error.failure.kind, { ...error.failure, why }, error);
  }
}
