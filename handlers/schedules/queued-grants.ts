import { z } from 'zod';
import type { Guest } from '../../src/core/cluster.ts';
import { fail } from '../../src/core/failure.ts';
import type { Plan } from '../../src/core/plan.ts';
import { type KeptRecord, QUEUE } from '../../src/core/records-kept.ts';
import type { RequestState } from '../../src/core/request.ts';
import { defineSchedule, type ScheduleContext } from '../../src/core/schedule.ts';
import { sentence } from '../../src/core/text/format.ts';
import type { GrantIntent } from '../ssh/parts/grant-intent.ts';
import { holds } from '../ssh/parts/key-changes.ts';
import { QUEUED_BY, type Queued, queuedSchema } from '../ssh/parts/queue.ts';
import { canEnd } from '../ssh/parts/revoke-plan.ts';
import type { SyncIntent } from '../ssh/parts/sync-queued.ts';

export const queuedGrants = defineSchedule({
  name: QUEUED_BY,
  summary: 'Carries out what was approved for containers that did not run, once they do',
  schedule: '*/2 * * * *',
  budget: 100,
  run: (context) => run(context),
});

const triedSchema = z.record(z.string(), z.strictObject({ run: z.string(), at: z.number() }));

/** After a refusal or a failed run. */
const AGAIN = 30 * 60_000;
const OPEN: readonly RequestState[] = ['waiting', 'approved', 'running', 'undoing', 'in-doubt'];

async function run(context: ScheduleContext): Promise<void> {
  const { kept, clock, cluster, reader } = context;
  const entries = (await kept.entries(QUEUE)).filter(
    ({ key, value }) => key.startsWith(`${cluster}/`) && value !== null,
  );
  if (entries.length === 0) return;
  const known = triedSchema.safeParse(await context.recall()).data ?? {};
  const tried = Object.fromEntries(
    Object.entries(known).filter(([key, { run }]) => entries.some((entry) => entry.key === key && entry.run === run)),
  );
  const guests = await reader.guests();
  const busy = new Set((await context.requests(OPEN)).flatMap(({ plan }) => plan.locks));
  for (const entry of entries) {
    const queued = readQueued(entry);
    const guest = guests.find(({ vmid }) => vmid === queued.grant.vmid);
    const state = await stateOf(queued, guest, context);
    const before = tried[entry.key];
    if (state === 'waiting' || busy.has(`guest/${cluster}/${queued.grant.vmid}`)) continue;
    if (before && clock.now() - before.at < AGAIN) continue;
    tried[entry.key] = { run: entry.run, at: clock.now() };
    await context.remember(tried);
    await carryOut(entry, queued, state, context);
  }
}

function readQueued({ key, value }: KeptRecord): Queued {
  const read = queuedSchema.safeParse(value);
  if (read.success) return read.data;
  return fail('internal', {
    what: 'Approved SSH access that waits was not checked',
    why: `Entry ${key} has a format that this version of Bascule does not know`,
    next: 'an admin checks whether a newer version has used this store',
  });
}

/** Why it can be carried out or dropped now; way: only access via the jump host can end. waiting: neither. */
type State = 'waiting' | 'way' | 'runs' | 'lapsed' | 'gone';

async function stateOf({ kind, grant }: Queued, guest: Guest | undefined, context: ScheduleContext): Promise<State> {
  if (kind !== 'revoke' && !holds(grant, context.clock.now())) return 'lapsed';
  if (kind === 'revoke' && grant.jump && !(await canEnd(grant.jump.node, context))) return 'waiting';
  if (guest?.type === 'qemu') return 'gone';
  // Without the right to see a guest, Proxmox answers as if there were none.
  if (!guest) return (await context.reader.vmidFree(grant.vmid)) ? 'gone' : 'waiting';
  const stopped = kind === 'revoke' && grant.jump ? 'way' : 'waiting';
  if (guest.status === 'unknown') return stopped;
  if ((await context.reader.guestDetail(guest)).mac !== grant.identity) return 'gone';
  return guest.status === 'running' && context.nodes.has(guest.node) ? 'runs' : stopped;
}

const WORK: Readonly<
  Record<Queued['kind'], { readonly command: string; readonly what: string; readonly done: string }>
> = {
  grant: { command: 'ssh grant', what: 'SSH access', done: 'SSH access granted' },
  revoke: { command: 'ssh revoke', what: 'removing SSH access', done: 'SSH access removed' },
  keys: { command: 'ssh sync', what: 'removing old keys', done: 'Old keys removed' },
};

const DROPPED: Partial<Record<State, string>> = {
  lapsed: 'its time ran out before the container started',
  gone: 'the container is gone',
};

/** Why access is removed now, where the container does not run. */
const ENDED: Partial<Record<State, string>> = {
  way: 'The jump host can be reached again. The keys in the container end once it runs.',
  gone: 'The container is gone.',
};

/** A grant and a removal of keys may find that nothing is left to do. */
const mayBeMoot = (plan: Plan): plan is Plan<GrantIntent | SyncIntent> =>
  ['ssh grant', 'ssh sync'].includes(plan.command);
const whyMoot = (plan: Plan): string | undefined => (mayBeMoot(plan) ? plan.intent.moot : undefined);

async function carryOut(entry: KeptRecord, queued: Queued, state: Exclude<State, 'waiting'>, context: ScheduleContext) {
  const { kind, grant } = queued;
  const { command } = WORK[kind];
  const { what, done } = WORK[kind];
  const ended = kind === 'revoke' ? ENDED[state] : undefined;
  /** A failure of its own request is on that request's card. */
  const tellBegun = () =>
    context.tell({
      key: `queued-grants/${entry.key}/${entry.run}`,
      card: {
        title: `${state === 'way' ? 'Jump host access removed' : done}: ${place}`,
        tone: 'plain',
        lines: [
          ended ?? 'It was approved earlier, and the container runs now.',
          `To check: ${context.root}ssh who vmid:${grant.vmid}`,
        ],
        details: [`Approved in run ${entry.run}`],
      },
    });
  const { request, refused } = await context.ask(command, { person: grant.person, vmid: String(grant.vmid) });
  // A policy may want an approval, which its own card asks for.
  if (request?.state === 'waiting') return;
  const moot = request && whyMoot(request.plan);
  const dropped = ended === undefined ? (DROPPED[state] ?? moot) : undefined;
  const place = `${grant.person}, CT ${grant.vmid} ${grant.guest}`;
  if (request && dropped === undefined) return tellBegun();
  await context.tell({
    key: `queued-grants/${entry.key}/${entry.run}`,
    card: {
      title: `${request ? 'Dropped' : 'Still waiting'}: ${what}, ${place}`,
      tone: 'warning',
      lines: [
        dropped === undefined ? (ended ?? 'The container runs now.') : `${sentence(dropped)}.`,
        ...(request ? [] : [`Refused: ${refused ?? ''}`]),
      ],
      details: [...(request ? [`Request ${request.id}`] : []), `Approved in run ${entry.run}`],
    },
  });
}
