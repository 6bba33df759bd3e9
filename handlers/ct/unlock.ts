import type { Guest } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { nodeProgramStep } from '../../src/core/operations/node-verb.ts';
import { RUN_MARKER } from '../../src/core/plan.ts';
import { hasMarker } from '../../src/core/pve/guest-config.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { CREATING_TASK_TYPES, readUpid, taskBeganBefore } from '../../src/core/pve/upid.ts';
import type { RequestRecord } from '../../src/core/request.ts';
import { formatIsoDateTime } from '../../src/core/text/format.ts';
import { nodeCall } from '../../src/core/verbs/call.ts';
import { guestTarget, previewCard, resultCard } from '../cards/change-cards.ts';
import { unlockByHand } from '../operations/by-hand/guests.ts';
import { requireGuestReachable } from '../operations/preconditions.ts';
import { tokenHasPrivilege } from '../operations/token-rights.ts';
import { ctOption } from '../options/index.ts';

/** `run` and `upid` are those of the create that left the lock. */
type UnlockIntent = {
  readonly node: string;
  readonly vmid: number;
  readonly lock: 'create';
  readonly run: string;
  readonly upid: string | null;
};

export const ctUnlock = defineCommand({
  name: 'ct unlock',
  summary: 'Remove the lock of an interrupted ct create, so that the container can be destroyed',
  examples: ['ct unlock 112'],
  options: { vmid: ctOption },
  positional: ['vmid'],
  action: 'ct.unlock',
  byHand: unlockByHand,
  risk: 'disruptive',
  needsSsh: true,
  version: 1,
  plan: ({ vmid }, context: PlanContext<UnlockIntent>) => plan(vmid, context),
  preview: (plan) =>
    previewCard(plan, [
      'Its create was interrupted, so it is incomplete: destroy it afterwards.',
      'Its node first checks again that no task uses it.',
    ]),
  result: (plan, run) =>
    resultCard(`CT ${plan.target.id} is unlocked`, run, [
      'It is incomplete, since its create was interrupted.',
      `Next: {root}ct destroy ${plan.target.id}`,
    ]),
});

async function plan(wanted: string, context: PlanContext): Promise<PlanBody<UnlockIntent>> {
  const { reader, nodes } = context;
  const guest = await reader.findGuest(wanted, 'lxc');
  const label = guestLabel(guest);
  const what = `${label} was not unlocked`;
  await requireGuestReachable(guest, context, what);
  assertLockedByCreate(guest, what);
  assertSshAccess(guest, context, what);
  const creation = await findInterruptedCreate(guest, context, what);
  const marker = RUN_MARKER.replace('{run}', creation.request.id);
  const isMarked = hasMarker((await reader.guestDetail(guest)).description, marker);
  if (!isMarked) await requireNoLaterCreate(guest, creation, context, what);
  const args = { vmid: guest.vmid, marker, upid: creation.upid };
  const call = nodeCall({ cluster: reader.name, node: guest.node }, 'ct.unlock', args);
  // The node checks for running tasks and for proof that this run made the container, and throws what it would refuse.
  await nodes.dryRun(call);
  return {
    refusal: what,
    target: guestTarget(guest),
    title: `Unlock ${label} on ${guest.node}`,
    intent: {
      node: guest.node,
      vmid: guest.vmid,
      lock: 'create',
      run: creation.request.id,
      upid: creation.upid ?? null,
    },
    guards: [
      { code: 'locked:create', says: 'its lock is that of a create' },
      { code: `killed:${creation.request.id}`, says: `run ${creation.request.id} made it, and has ended` },
    ],
    observations: [
      { label: 'Created by', value: `run ${creation.request.id} for ${creation.request.requester}` },
      {
        label: 'When',
        value: formatIsoDateTime(creation.request.startedAt ?? creation.request.createdAt, context.zone),
      },
      { label: 'How it ended', value: creation.request.note || creation.request.state },
      { label: 'Task', value: creation.upid ?? 'unknown: its answer was lost' },
    ],
    risks: [],
    steps: [
      nodeProgramStep(call, {
        name: 'unlock',
        says: `Unlocking ${label}`,
        byHand: [`ssh root@${guest.node} pct config ${guest.vmid}`, `ssh root@${guest.node} pct unlock ${guest.vmid}`],
      }),
    ],
    reserves: [],
    locks: [`guest/${reader.name}/${guest.vmid}`],
  };
}

function assertLockedByCreate({ lock, node, vmid }: Guest, what: string): void {
  if (lock === 'create') return;
  if (!lock) fail('conflict', { what, why: 'It is not locked', next: 'nothing to do' });
  fail('conflict', {
    what,
    why: `Its lock is "${lock}", not that of a create`,
    next: `if no task still uses it, on ${node}: pct unlock ${vmid}`,
  });
}

function assertSshAccess({ node, vmid }: Guest, { nodes }: PlanContext, what: string): void {
  if (nodes.has(node)) return;
  fail('unavailable', {
    what,
    why: `No API token can remove a lock, and the bot has no SSH access to ${node}`,
    next: `if no task still uses it, on ${node}: pct unlock ${vmid}; to allow it in chat: bascule init --ssh`,
  });
}

interface InterruptedCreate {
  readonly request: RequestRecord;
  readonly upid?: string;
}

/** Finds the newest request that created this vmid and did not succeed. */
async function findInterruptedCreate(
  guest: Guest,
  { records, reader, root }: PlanContext,
  what: string,
): Promise<InterruptedCreate> {
  const requests = await records.requests({ states: ['failed', 'in-doubt', 'running', 'undoing'], limit: 500 });
  const creates = requests.filter(
    ({ cluster, command, plan, startedAt }) =>
      cluster === reader.name && command === 'ct create' && plan.target.vmid === guest.vmid && startedAt !== undefined,
  );
  const request = creates.toSorted((a, b) => (b.startedAt ?? 0) - (a.startedAt ?? 0))[0];
  if (!request) {
    return fail('forbidden', {
      what,
      why: 'No creation that you may see was interrupted on it',
      next: `ask who created it, and check on ${guest.node}: pct config ${guest.vmid}`,
    });
  }
  if (request.state === 'running' || request.state === 'undoing')
    fail('conflict', { what, why: `Run ${request.id} still works on it`, next: `${root}run show id:${request.id}` });
  if (request.state === 'in-doubt')
    fail('conflict', {
      what,
      why: `The result of run ${request.id} is unknown, and it holds the container until that run is closed`,
      next: `check ${root}run show id:${request.id}, close it with ${root}run cancel id:${request.id}, then ask again`,
    });
  const { steps } = await records.run(request.id);
  const create = request.plan.steps.find(({ probe }) => probe.kind === 'ct-created');
  const upid = steps.find(({ name }) => name === create?.name)?.upid;
  return { request, upid };
}

/**
 * Until it is unpacked, a container is only its lock, and the node takes any ended create of that number as proof of whose
 * it is. But that create may be months old, and somebody else may have taken the number since.
 */
async function requireNoLaterCreate(
  { node, vmid }: Guest,
  { request, upid }: InterruptedCreate,
  context: PlanContext,
  what: string,
): Promise<void> {
  const ours = readUpid(upid);
  // Without a task the node refuses by itself.
  if (upid === undefined || !ours) return;
  const next = `ask who created it. If no task still uses it, on ${node}: pct unlock ${vmid}`;
  const failAsUnknown = (cause: string) =>
    fail('forbidden', { what, why: `Whose lock it is cannot be seen: ${cause}`, next });
  if (!(await tokenHasPrivilege(context, 'Sys.Audit', `/nodes/${node}`)))
    failAsUnknown(`without Sys.Audit on ${node} the bot's token sees only its own tasks`);
  const { tasks, cutAt } = await context.everything.tasks(node, { vmid, since: ours.start });
  const later = tasks.find(
    (task) =>
      task.id === String(vmid) &&
      CREATING_TASK_TYPES.includes(task.type) &&
      task.upid !== upid &&
      !taskBeganBefore(task.upid, upid),
  );
  if (later)
    fail('forbidden', {
      what,
      why: `Its lock is not that of run ${request.id}: ${later.who} has used the number since (${later.type})`,
      next,
    });
  // Proxmox forgets its oldest tasks, and with ours it may have forgotten a later one.
  if (cutAt !== undefined || !tasks.some((task) => task.upid === upid))
    failAsUnknown(`the list of tasks on ${node} does not reach back to run ${request.id}`);
}
