import type { Guest } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { MARKER } from '../../src/core/plan.ts';
import { nodeStep } from '../../src/core/pve/node-operations.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import type { RequestRecord } from '../../src/core/request.ts';
import { dateTime } from '../../src/core/text/format.ts';
import { guestTarget, previewCard, resultCard } from '../parts/cards.ts';
import { reachable } from '../parts/checks.ts';
import { ct } from '../parts/options.ts';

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
  options: { vmid: ct },
  positional: ['vmid'],
  action: 'ct.unlock',
  risk: 'disruptive',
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
  const found = await reader.findGuest(wanted, 'lxc');
  const label = guestLabel(found);
  const what = `${label} was not unlocked`;
  await reachable(found, context, what);
  lockedByCreate(found, what);
  withAccess(found, context, what);
  const made = await makerOf(found, context, what);
  const call = {
    cluster: reader.name,
    node: found.node,
    verb: 'ct.unlock',
    args: {
      vmid: found.vmid,
      marker: MARKER.replace('{run}', made.request.id),
      ...(made.upid === undefined ? {} : { upid: made.upid }),
    },
  };
  // The node looks for running tasks and at the evidence, and throws what it would refuse.
  await nodes.dryRun(call);
  return {
    refusal: what,
    target: guestTarget(found),
    title: `Unlock ${label} on ${found.node}`,
    intent: { node: found.node, vmid: found.vmid, lock: 'create', run: made.request.id, upid: made.upid ?? null },
    guards: [
      { code: 'locked:create', says: 'its lock is that of a create' },
      { code: `killed:${made.request.id}`, says: `run ${made.request.id} made it, and has ended` },
    ],
    observations: [
      { label: 'Created by', value: `run ${made.request.id} for ${made.request.requester}` },
      { label: 'When', value: dateTime(made.request.startedAt ?? made.request.createdAt, context.zone) },
      { label: 'How it ended', value: made.request.note || made.request.state },
      { label: 'Task', value: made.upid ?? 'unknown: its answer was lost' },
    ],
    risks: [],
    steps: [
      nodeStep(call, {
        name: 'unlock',
        says: `Unlocking ${label}`,
        byHand: [`ssh root@${found.node} pct config ${found.vmid}`, `ssh root@${found.node} pct unlock ${found.vmid}`],
      }),
    ],
    reserves: [],
    locks: [`guest/${reader.name}/${found.vmid}`],
  };
}

function lockedByCreate({ lock, node, vmid }: Guest, what: string): void {
  if (lock === 'create') return;
  fail('conflict', {
    what,
    why: lock ? `Its lock is "${lock}", not that of a create` : 'It is not locked',
    next: lock ? `if no task still uses it, on ${node}: pct unlock ${vmid}` : 'nothing to do',
  });
}

function withAccess({ node, vmid }: Guest, { nodes }: PlanContext, what: string): void {
  if (nodes.has(node)) return;
  fail('unavailable', {
    what,
    why: `No API token can remove a lock, and the bot has no SSH access to ${node}`,
    next: `if no task still uses it, on ${node}: pct unlock ${vmid}; bascule setup node prints how to give the bot SSH access`,
  });
}

interface Maker {
  readonly request: RequestRecord;
  readonly upid?: string;
}

/** The newest request that made this number and did not end well. */
async function makerOf(guest: Guest, { records, reader, root }: PlanContext, what: string): Promise<Maker> {
  const requests = await records.requests({ states: ['failed', 'in-doubt', 'running', 'undoing'], limit: 500 });
  const own = requests.filter(
    ({ cluster, command, plan, startedAt }) =>
      cluster === reader.name && command === 'ct create' && plan.target.vmid === guest.vmid && startedAt !== undefined,
  );
  const request = own.toSorted((a, b) => (b.startedAt ?? 0) - (a.startedAt ?? 0))[0];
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
  return { request, ...(upid === undefined ? {} : { upid }) };
}
