import type { ClusterReader } from '../cluster.ts';
import type { ChangeCommand, Options, PlanContext, Values } from '../command.ts';
import { Failed } from '../failure.ts';
import type { Guest } from '../guests.ts';
import { type Plan, type PlanBody, riskKey, wholePlan } from '../plan.ts';
import { planned } from '../plan-title.ts';
import { guestLabel } from '../pve/operations.ts';
import { type Change, type ChangedGuest, type GuestChange, isGuestChange } from './change.ts';
import { changedGuest, newGuest, type ReadGuest, readGuests } from './changed-guests.ts';
import type { Check, CheckContext, Findings } from './check.ts';
import { changesOf } from './of-step.ts';
import { askedSizes } from './sizes.ts';

/** The only way to a plan: the command's own, then every check that its changes call for. It throws the first refusal. */
export async function checkedPlan(
  command: ChangeCommand,
  values: Values<Options>,
  context: PlanContext,
  checks: readonly Check[],
): Promise<Plan> {
  context.everything.readAhead?.();
  const { refusal, ...draft } = await ownPlan(command, values, context, checks);
  const plan = wholePlan(command, context.reader.name, draft);
  const all = changesOf(plan);
  const own = all.filter((change) => !isGuestChange(change) || (change.cluster ?? plan.cluster) === plan.cluster);
  const changes = (await endsAccessUnseen(own, context.everything)) ? [] : own;
  const read = await readGuests(existing(changes), context.everything);
  const what = refusal ?? `Not planned: ${planned(plan)}`;
  const findings = await runChecks(checks, await checkContext(context, { plan, changes, what }, read));
  const [here, elsewhere] = await Promise.all([
    guestsHere(plan, changes, findings, context),
    guestsElsewhere(plan, all, context),
  ]);
  const notes = findings.flatMap((found) => found.notes ?? []);
  return {
    ...plan,
    ...(notes.length > 0 ? { notes } : {}),
    guards: withoutRepeats([...findings.flatMap(({ guards = [] }) => guards), ...plan.guards], ({ code }) => code),
    risks: withoutRepeats([...plan.risks, ...findings.flatMap(({ risks = [] }) => risks)], riskKey),
    observations: [...plan.observations, ...findings.flatMap(({ observations = [] }) => observations)],
    guests: [...(await withHiddenMarked(here, context)), ...elsewhere],
  };
}

async function ownPlan(
  command: ChangeCommand,
  values: Values<Options>,
  context: PlanContext,
  checks: readonly Check[],
): Promise<PlanBody> {
  try {
    return await command.plan(values, context);
  } catch (error) {
    // A failure with `sent` is the answer to a call, or the lack of one, and says itself what is wrong.
    if (error instanceof Failed && error.failure.sent === undefined)
      for (const check of checks) await check.explain?.(error.failure, command, context);
    throw error;
  }
}

/** Access through the jump host must end even while the cluster does not answer, and nothing of its guests can be read. */
async function endsAccessUnseen(changes: readonly Change[], reader: ClusterReader): Promise<boolean> {
  const ends = (change: Change) => change.kind === 'access' && change.how === 'end';
  if (!changes.some(ends)) return false;
  if (!changes.every((change) => ends(change) || change.kind === 'jump-keys' || change.kind === 'record')) return false;
  try {
    await reader.guests();
    return false;
  } catch (error) {
    if (error instanceof Failed) return true;
    throw error;
  }
}

async function withHiddenMarked(guests: readonly ChangedGuest[], { everything, reader }: PlanContext) {
  if (guests.length === 0) return guests;
  const [all, seen] = await Promise.all([everything.guests(), reader.guests()]);
  if (all.length === seen.length) return guests;
  const hidden = new Set(all.map(({ vmid }) => vmid)).difference(new Set(seen.map(({ vmid }) => vmid)));
  return guests.map((guest): ChangedGuest => (hidden.has(guest.vmid) ? { ...guest, isHidden: true } : guest));
}

/** The changes that a check looks at. */
export const changesFor = (check: Check, changes: readonly Change[]): readonly Change[] =>
  changes.filter((change) => check.kinds.includes(change.kind) && (check.concerns?.(change) ?? true));

/** They read side by side. Of several refusals the first of the list counts, and not the quickest. */
async function runChecks(checks: readonly Check[], context: CheckContext): Promise<readonly Findings[]> {
  const looks = checks.map(async (check) => {
    const changes = changesFor(check, context.changes);
    return changes.length > 0 ? check.look(changes, context) : {};
  });
  return (await Promise.allSettled(looks)).map((look) => {
    if (look.status === 'rejected') throw look.reason;
    return look.value;
  });
}

async function checkContext(
  context: PlanContext,
  about: Pick<CheckContext, 'plan' | 'changes' | 'what'>,
  read: ReadonlyMap<number, ReadGuest>,
): Promise<CheckContext> {
  // What changes only the bot's own records must work while the cluster does not answer.
  const asksCluster = about.changes.some(({ kind }) => kind !== 'record');
  const lists = asksCluster ? await Promise.all([context.reader.guests(), context.reader.guestTemplates()]) : [];
  const visible: readonly Guest[] = lists.flat();
  const mayName = new Set([...visible.map(({ vmid }) => vmid), ...madeBy(about.changes)]);
  return {
    ...context,
    ...about,
    guest: (vmid) => read.get(vmid)?.guest,
    configured: (vmid) => read.get(vmid)?.detail,
    sees: (vmid) => mayName.has(vmid),
    label: (guest) => (mayName.has(guest.vmid) ? guestLabel(guest) : 'a guest that you may not see'),
  };
}

const madeBy = (changes: readonly Change[]): readonly number[] =>
  changes.flatMap((change) => (change.kind === 'create' ? [change.vmid] : []));

/** Numbers of the changed guests, without those that the run makes. */
function existing(changes: readonly Change[]): ReadonlySet<number> {
  const vmids = new Set(changes.filter(isGuestChange).map(({ vmid }) => vmid));
  return vmids.difference(new Set(madeBy(changes)));
}

async function guestsHere(
  plan: Plan,
  changes: readonly Change[],
  findings: readonly Findings[],
  { everything }: PlanContext,
): Promise<readonly ChangedGuest[]> {
  const found = Map.groupBy(
    findings.flatMap(({ actions = [] }) => actions),
    ({ guest }) => guest.vmid,
  );
  const byGuest = Map.groupBy(changes.filter(isGuestChange), ({ vmid }) => vmid);
  const made = changes
    .filter((change) => change.kind === 'create')
    .map((change) => newGuest(plan, change, byGuest.get(change.vmid) ?? [], found.get(change.vmid) ?? []));
  const vmids = new Set([...existing(changes), ...found.keys()]).difference(new Set(madeBy(changes)));
  // The target counts even where no step names it, like the original of a restored copy.
  if (plan.target.vmid !== undefined && !madeBy(changes).includes(plan.target.vmid)) vmids.add(plan.target.vmid);
  const read = await readGuests(vmids, everything);
  const changed = [...vmids]
    .sort((a, b) => a - b)
    .flatMap((vmid) => {
      const more = found.get(vmid) ?? [];
      // A check may know of a guest that our token cannot list.
      const known = read.get(vmid) ?? (more[0] && { guest: more[0].guest, detail: undefined });
      return known ? [changedGuest(plan.cluster, known, byGuest.get(vmid) ?? [], more)] : [];
    });
  const sized = [...changed, ...made].map(async (guest) => ({
    ...guest,
    sizes: await askedSizes(byGuest.get(guest.vmid) ?? [], read.get(guest.vmid)?.detail, everything),
  }));
  return Promise.all(sized);
}

/** Ending somebody's access reaches into every cluster. */
async function guestsElsewhere(
  plan: Plan,
  changes: readonly Change[],
  { clusters }: PlanContext,
): Promise<readonly ChangedGuest[]> {
  const others = clusters.filter(({ name }) => name !== plan.cluster);
  const lists = others.map(async ({ name, reader }) => {
    const there = changes.filter((change): change is GuestChange => isGuestChange(change) && change.cluster === name);
    if (await endsAccessUnseen(there, reader)) return [];
    const byGuest = Map.groupBy(there, ({ vmid }) => vmid);
    const read = await readGuests(new Set(byGuest.keys()), reader);
    return [...read].map(([vmid, guest]) => changedGuest(name, guest, byGuest.get(vmid) ?? [], []));
  });
  return (await Promise.all(lists)).flat();
}

function withoutRepeats<T>(items: readonly T[], keyOf: (item: T) => string): readonly T[] {
  return [...Map.groupBy(items, keyOf).values()].flatMap((same) => same.slice(0, 1));
}
