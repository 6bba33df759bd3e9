import type { Guest } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { KeysSeen } from '../../src/core/github.ts';
import { type Guard, isKeepRecord, type Json, type Plan, type PlannedStep, type Risk } from '../../src/core/plan.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import type { Grant } from '../../src/core/records-kept.ts';
import { previewCard, resultCard } from '../parts/cards.ts';
import { ct, oneOf, optional, person } from '../parts/options.ts';
import { prodTag } from '../parts/risks.ts';
import { type Holder, holderOf, surelySeen } from './parts/held-grants.ts';
import { type Change, diffLines, placesOf } from './parts/key-changes.ts';
import { QUEUED_BY, type Queued, queuedOf, queueStep } from './parts/queue.ts';
import { syncSteps } from './parts/steps.ts';
import { planQueuedKeys, type SyncIntent } from './parts/sync-queued.ts';

interface Wanted {
  readonly person: string;
  readonly vmid?: string | undefined;
  readonly only?: 'removals' | undefined;
}

export const sshSync = defineCommand({
  name: 'ssh sync',
  summary: "Apply the keys that GitHub shows now to a person's SSH access",
  examples: ['ssh sync person:@alice', 'ssh sync person:@alice vmid:103', 'ssh sync person:@alice only:removals'],
  options: {
    person,
    vmid: optional(ct, 'Only to this container; default: to all of this cluster'),
    only: optional(oneOf(['removals'], { summary: 'Only remove old keys, add no new ones', example: 'only:removals' })),
  },
  positional: ['person', 'vmid'],
  action: 'ssh.sync',
  risk: 'disruptive',
  version: 1,
  plan: (wanted: Wanted, context: PlanContext) =>
    context.asker.automation === QUEUED_BY ? planQueuedKeys(wanted, context) : plan(wanted, context),
  preview: (plan) => previewCard(plan, preview(plan)),
  result: (plan, run) =>
    resultCard(`GitHub keys applied: ${plan.target.name}`, run, [
      ...plan.intent.diff,
      `Access to ${plan.intent.places}`,
      ...plan.intent.left,
    ]),
});

function preview(plan: Plan<SyncIntent>): readonly string[] {
  return [
    ...plan.intent.diff,
    `Access to ${plan.intent.places}`,
    ...(plan.intent.keys === '0' ? ['No key is left: they cannot log in until GitHub shows one.'] : []),
    ...plan.intent.left,
  ];
}

/** How the keys of one grant can be changed now. */
interface Work {
  readonly change: Change;
  readonly guest: Guest;
  readonly asked: boolean;
  readonly keys: Pick<Grant, 'lines' | 'fingerprints'>;
  readonly steps: readonly PlannedStep[];
}

async function plan({ person, vmid, only }: Wanted, context: PlanContext): Promise<PlanBody<SyncIntent>> {
  const { reader } = context;
  const what = 'No key was changed';
  const everywhere = await holderOf(person, context, what);
  const chosen = vmid === undefined ? undefined : await reader.findGuest(vmid, 'lxc');
  const holder = chosen ? here(everywhere, chosen, context, what) : everywhere;
  const { seen, changes } = await surelySeen(holder, context, what);
  const wanted = changes
    .map((change) => (only ? { ...change, added: [] } : change))
    .filter(({ added, removed }) => added.length + removed.length > 0);
  if (wanted.length === 0) refuseIdle(holder, changes, context, what);
  const { works: all, left } = await sorted(wanted, seen, only, context);
  const works = all.filter(({ steps }) => steps.length > 0);
  const steps = works.flatMap((work) => work.steps);
  if (steps.length === 0)
    fail('conflict', {
      what,
      why: left.join('; '),
      next: 'start the containers, or wait until they run; then ask again',
    });
  const done = works.map(({ change, asked }) => (asked ? change : { ...change, added: [] }));
  return {
    target: { kind: 'person', id: holder.id, name: holder.name, identity: String(seen.id) },
    title: `${only ? 'Remove old' : 'Apply'} GitHub keys: ${holder.name} (${seen.login}) on cluster ${reader.name}`,
    intent: {
      person: holder.id,
      login: seen.login,
      diff: diffLines(done),
      places: placesOf(works.map(({ change }) => change.grant)),
      keys: String(Math.max(...works.map(({ keys }) => keys.lines.length))),
      left,
    },
    guards: [
      { code: `github:${seen.id}`, says: `${seen.login} is still the account that was granted` },
      ...works.map(guardOf),
    ],
    observations: [{ label: 'Keys on GitHub', value: String(seen.keys.length) }],
    risks: risksOf(done, works),
    steps,
    reserves: [],
    locks: [...new Set(works.map(({ guest }) => `guest/${reader.name}/${guest.vmid}`))],
  };
}

function here(holder: Holder, guest: Guest, { root }: PlanContext, what: string): Holder {
  const grants = holder.grants.filter(({ vmid }) => vmid === guest.vmid);
  if (grants.length > 0) return { ...holder, grants };
  return fail('not-found', {
    what,
    why: `${holder.name} has no access to ${guestLabel(guest)}`,
    next: `to give it, ${root}ssh grant person:${holder.id} vmid:${guest.vmid}`,
  });
}

function refuseIdle(holder: Holder, changes: readonly Change[], { root }: PlanContext, what: string): never {
  const adds = changes.length > 0;
  return fail('conflict', {
    what,
    why: adds
      ? `GitHub shows new keys of ${holder.name}, but none was removed`
      : `The granted keys of ${holder.name} are those on GitHub`,
    next: adds ? `to add the new ones, ${root}ssh sync person:${holder.id}` : 'nothing to do',
  });
}

/** What can be done now, and in words what cannot. A grant is of one guest, known by its MAC. */
async function sorted(
  changes: readonly Change[],
  seen: KeysSeen,
  only: Wanted['only'],
  { kept, everything, nodes, reader }: PlanContext,
): Promise<{ readonly works: readonly Work[]; readonly left: readonly string[] }> {
  const [shown, all] = await Promise.all([reader.guests(), everything.guests()]);
  const works: Work[] = [];
  const left: string[] = [];
  let hidden = false;
  for (const change of changes) {
    const { grant } = change;
    const guest = shown.find(({ vmid, type }) => vmid === grant.vmid && type === 'lxc');
    if (!guest) {
      if (all.some(({ vmid, type }) => vmid === grant.vmid && type === 'lxc')) hidden = true;
      else left.push(`CT ${grant.vmid} ${grant.guest} is gone`);
      continue;
    }
    const asked = guest.status === 'running' && nodes.has(guest.node);
    if (guest.status !== 'unknown' && (await reader.guestDetail(guest)).mac !== grant.identity) {
      left.push(`${guestLabel(guest)} is another container now: its number was given again`);
      continue;
    }
    const keys = keysFor(change, seen, asked && !only);
    const queued = asked ? undefined : await queuedOf(kept, grant);
    works.push({ change, guest, asked, keys, steps: stepsOf({ change, guest, asked, keys }, queued) });
    if (!asked) left.push(notAsked(guest, change, nodes.has(guest.node), queued));
  }
  if (hidden) left.push('There is more that you may not see: ask an admin to run this');
  return { works, left };
}

function notAsked(guest: Guest, { grant, added, removed }: Change, has: boolean, queued: Queued | undefined): string {
  const inside = queued?.kind === 'grant' ? 'need another sync' : 'are removed';
  const ends = `${grant.jump ? 'jump host access changes now, and ' : ''}old keys ${inside} once it runs`;
  return [
    `${guestLabel(guest)} ${has ? `is ${guest.status}` : `is on ${guest.node}, to which the bot has no SSH access`}`,
    [...(removed.length > 0 ? [ends] : []), ...(added.length > 0 ? ['new keys need another sync then'] : [])].join(
      '; ',
    ),
  ].join(': ');
}

/** GitHub's keys; without `adding` only those of them that were granted before. */
function keysFor({ grant }: Change, seen: KeysSeen, adding: boolean): Work['keys'] {
  const keys = seen.keys.filter((key) => adding || grant.fingerprints.includes(key.fingerprint));
  return { lines: keys.map(({ line }) => line), fingerprints: keys.map(({ fingerprint }) => fingerprint) };
}

/**
 * One that fails holds up no other: a key that is to go must go wherever it can, and from a container that cannot be asked
 * once it can. An end that waits for that one already ends those keys too. Access that waits may never be carried out:
 * those keys stay recorded, so that they are looked for once it runs.
 */
function stepsOf(
  { change: { grant }, guest, asked, keys }: Omit<Work, 'steps'>,
  queued: Queued | undefined,
): readonly PlannedStep[] {
  if (!asked && keys.lines.length === grant.lines.length) return [];
  const name = `${grant.vmid} ${grant.user}`;
  const steps = syncSteps(grant, guest.node, keys, { asked, alone: true, suffix: name });
  if (queued?.kind === 'grant') return steps.filter(({ call }) => !isKeepRecord(call));
  if (asked || queued) return steps;
  const entry = { kind: 'keys', grant: { ...grant, ...keys } as unknown as Json } as const;
  return [
    ...steps,
    { ...queueStep(grant, entry, undefined, `queue ${name}`), alone: true, needs: steps.map((step) => step.name) },
  ];
}

const guardOf = ({ guest, asked }: Work): Guard =>
  asked
    ? { code: `running:${guest.vmid}@${guest.node}`, says: `${guestLabel(guest)} runs on ${guest.node}` }
    : { code: `not-asked:${guest.vmid}`, says: `${guestLabel(guest)} cannot be asked` };

function risksOf(changes: readonly Change[], works: readonly Work[]): readonly Risk[] {
  const adding = changes.filter(({ added }) => added.length > 0).map(({ grant }) => grant);
  const places = (grants: readonly Grant[]): string => grants.map(({ vmid }) => vmid).join(', ');
  const sudo = adding.filter((grant) => grant.sudo);
  const endless = adding.filter(({ until }) => until === undefined);
  const stopped = works.filter(({ asked }) => !asked).map(({ change }) => change.grant);
  const prod = works.flatMap(({ guest }) => prodTag(guest).map(() => guest.vmid));
  return [
    ...(adding.length === 0 ? [{ code: 'only-removals', says: 'Keys are only removed, none is added.' }] : []),
    ...(sudo.length > 0 ? [{ code: 'sudo', says: `The new keys give sudo in ${places(sudo)}.` }] : []),
    ...(endless.length > 0 ? [{ code: 'no-expiry', says: `The new keys have no end in ${places(endless)}.` }] : []),
    ...(stopped.length > 0
      ? [{ code: 'stopped', says: `${places(stopped)}: old keys in it stay until the bot can reach it.` }]
      : []),
    ...(prod.length > 0 ? [{ code: 'prod-tag', says: `${prod.join(', ')} tagged prod: people depend on it.` }] : []),
  ];
}
