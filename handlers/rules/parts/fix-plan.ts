import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/command.ts';
import { GUEST_RULES, type GuestRule } from '../../../src/core/defaults.ts';
import { Failed, fail } from '../../../src/core/failure.ts';
import type { Target } from '../../../src/core/plan.ts';
import { scheduleText } from '../../../src/core/pve/calendar-event.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { begun } from '../../../src/core/slices.ts';
import { count, mebibytes } from '../../../src/core/text/format.ts';
import { coverPlan, type JobChoice } from '../../backup/parts/cover-plan.ts';
import { guestTarget } from '../../parts/cards.ts';
import { reachable, unlocked } from '../../parts/checks.ts';
import { hasItsDisks } from '../../parts/disks.ts';
import { noOldDisks } from '../../parts/newer-data.ts';
import { replicationPlan } from '../../replication/parts/add-plan.ts';
import { usualTarget } from '../../replication/parts/obstacle.ts';
import { type Breach, type Checked, canFix, USUAL_SWAP } from './breaches.ts';
import { breachText } from './cards.ts';
import { type Look, lookForFixes } from './look.ts';
import { settingsStep } from './settings-step.ts';

/** What `rules fix` does: one guest in all that can be fixed, or all guests in one rule. */

export interface WantedFix {
  readonly vmid?: string | undefined;
  readonly rule?: GuestRule | undefined;
}

/** `changes` are the rows of its table: a guest, and what it gets. */
export type FixIntent = JobChoice & { readonly changes: readonly (readonly string[])[] };

/** More would not be read; those that are left are fixed by the next one. */
const MOST = 20;

type Part = Pick<PlanBody, 'guards' | 'risks' | 'steps' | 'reserves' | 'locks'> & {
  /** What people read of it, by guest. */
  readonly says: readonly { readonly vmid: number; readonly text: string }[];
  readonly intent?: JobChoice;
};

export async function fixPlan(wanted: WantedFix, context: PlanContext<FixIntent>): Promise<PlanBody<FixIntent>> {
  const { reader } = context;
  const what = await whatOf(wanted, context);
  const named = wanted.vmid === undefined ? undefined : [await reader.findGuest(wanted.vmid)];
  for (const guest of named ?? []) readAheadFor(guest, context);
  const look = await lookForFixes(context, named);
  const broken = await chosen(wanted, look, context, what);
  const some = broken.slice(0, MOST);
  const { parts, refused } = await partsOf(some, context, what);
  const [first] = refused;
  if (parts.length === 0 && first) throw first.error;
  const changes = some
    .map(({ guest }) => ({
      guest,
      texts: parts.flatMap(({ says }) => says.filter(({ vmid }) => vmid === guest.vmid).map(({ text }) => text)),
    }))
    .filter(({ texts }) => texts.length > 0);
  const left = broken.length - some.length;
  const [only, ...others] = changes.map(({ guest }) => guest);
  const target: Target =
    only && others.length === 0
      ? guestTarget(only, { ...(only.mac ? { identity: only.mac } : {}), protected: only.protection })
      : { kind: 'cluster', id: reader.name, name: reader.name };
  const who = only && others.length === 0 ? guestLabel(only) : count(changes.length, 'guest');
  return {
    target,
    refusal: what,
    title: `Apply ${wanted.rule ? `house rule ${wanted.rule}` : 'the house rules'} to ${who}`,
    intent: {
      ...parts.find(({ intent }) => intent)?.intent,
      changes: changes.flatMap(({ guest, texts }) => texts.map((text) => [`${guest.vmid} ${guest.name}`, text])),
    },
    guards: unique(
      parts.flatMap(({ guards }) => guards),
      ({ code }) => code,
    ),
    observations: [
      ...refused.map(({ label, error }) => ({ label: `NOT changed: ${label}`, value: error.failure.why })),
      ...(left > 0 ? [{ label: 'Later', value: `${count(left, 'guest')} more: ask again after this` }] : []),
    ],
    risks: unique(
      parts.flatMap(({ risks }) => risks),
      ({ code }) => code,
    ),
    steps: parts.flatMap(({ steps }) => steps.map((step) => ({ ...step, alone: true }) as const)),
    reserves: parts.flatMap(({ reserves }) => reserves),
    locks: [...new Set(parts.flatMap(({ locks }) => locks))],
  };
}

/** The parts of the plan need these only once the breaches are known. */
function readAheadFor(guest: Guest, { reader }: PlanContext): void {
  begun(Promise.all([reader.settings(guest), reader.guestDetail(guest), reader.snapshots(guest)]));
}

const unique = <T>(all: readonly T[], key: (one: T) => string): readonly T[] => [
  ...new Map(all.map((one) => [key(one), one])).values(),
];

async function whatOf({ vmid, rule }: WantedFix, { reader }: PlanContext): Promise<string> {
  if (vmid !== undefined) return `${guestLabel(await reader.findGuest(vmid))} was not changed`;
  const what = 'No guest was changed';
  if (rule !== undefined) return what;
  return fail('bad-input', {
    what,
    why: 'Neither a guest nor a rule was named',
    next: `for one guest: {root}rules fix vmid:103; for all guests: {root}rules fix rule:${GUEST_RULES[1]}`,
  });
}

/** The guests to change, each with the breaches that are to end. */
async function chosen(
  { vmid, rule }: WantedFix,
  { checked, gaps }: Look,
  context: PlanContext,
  what: string,
): Promise<readonly Checked[]> {
  const guest = vmid === undefined ? undefined : await context.reader.findGuest(vmid);
  if (guest) await reachable(guest, context, what);
  const asked = checked.filter((each) => guest === undefined || each.guest.vmid === guest.vmid);
  const ofRule = ({ breaches }: Checked) => breaches.filter((each) => rule === undefined || each.rule === rule);
  const fixable = asked
    .map((each) => ({ ...each, breaches: ofRule(each).filter((breach) => breach.fixable) }))
    .filter(({ breaches }) => breaches.length > 0)
    .toSorted((a, b) => a.guest.vmid - b.guest.vmid);
  // Guests that will be refused come last, or the same twenty would keep all others waiting.
  const isHopeless = ({ breaches }: Checked) => Number(!breaches.some(canFix));
  if (fixable.length > 0) return fixable.toSorted((a, b) => isHopeless(a) - isHopeless(b));
  const byHand = asked.find((each) => ofRule(each).length > 0);
  if (byHand)
    fail('conflict', {
      what,
      why: `${byHand.guest.vmid} ${byHand.guest.name}: ${breachText({ ...byHand, breaches: ofRule(byHand) })}. Only people can decide that`,
      next: 'for what to do, see {root}rules check',
    });
  const excepted = asked.flatMap((each) => each.excepted).find(({ breach }) => !rule || breach.rule === rule);
  return fail('conflict', {
    what,
    why: excepted
      ? `It has an exception: ${excepted.exception.reason}`
      : ['All that could be checked is as the house rules say', ...gaps].join('. '),
    next: excepted
      ? `to end the exception: {root}rules enforce vmid:${guest?.vmid ?? '…'} rule:${excepted.breach.rule}`
      : 'nothing to do',
  });
}

interface Refused {
  readonly label: string;
  readonly error: Failed;
}

/** What one guest does not allow must not keep the others from it. */
async function partsOf(
  broken: readonly Checked[],
  context: PlanContext<FixIntent>,
  what: string,
): Promise<{ readonly parts: readonly Part[]; readonly refused: readonly Refused[] }> {
  const has = ({ breaches }: Checked, rule: GuestRule) => breaches.some((breach) => breach.rule === rule);
  const ofGuests = broken.flatMap((each) => {
    const settings = each.breaches.filter(({ set }) => set);
    const label = `${each.guest.vmid} ${each.guest.name}`;
    return [
      ...(settings.length > 0 ? [attempted(label, settingsPart(each, settings, context, what))] : []),
      ...(has(each, 'replication') ? [attempted(`${label}, replication`, replicationPart(each, context))] : []),
    ];
  });
  const uncovered = broken.filter((each) => has(each, 'backup'));
  const ofJob = uncovered.length > 0 ? [attempted('backup job', backupPart(uncovered, context))] : [];
  const all = await Promise.all([...ofGuests, ...ofJob]);
  return { parts: all.filter((one) => 'steps' in one), refused: all.filter((one) => 'error' in one) };
}

async function attempted(label: string, part: Promise<Part>): Promise<Part | Refused> {
  try {
    return await part;
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return { label, error };
  }
}

async function settingsPart(
  { guest }: Checked,
  breaches: readonly Breach[],
  context: PlanContext,
  what: string,
): Promise<Part> {
  const guards = [await reachable(guest, context, what), unlocked(guest, what)];
  return {
    guards,
    risks: [],
    steps: [settingsStep(guest, breaches, await context.reader.settings(guest))],
    reserves: [],
    locks: [`guest/${context.reader.name}/${guest.vmid}`],
    says: breaches.map(({ set }) => ({ vmid: guest.vmid, text: changeText(set!, guest) })),
  };
}

const WORDS: Readonly<Record<string, string>> = { onboot: 'starts at boot', protection: 'protected against removal' };

const changeText = ({ key, value }: NonNullable<Breach['set']>, { swap = USUAL_SWAP }: Checked['guest']): string =>
  WORDS[key] ?? `${key} ${value} MiB (now: ${mebibytes(swap)})`;

async function replicationPart({ guest }: Checked, context: PlanContext): Promise<Part> {
  const what = `${guestLabel(guest)} is not replicated`;
  const target = usualTarget(context.defaults, guest.node);
  if (target === undefined)
    return fail('conflict', {
      what,
      why: `The config names only its own node ${guest.node} to replicate to (house.ct.replicateTo)`,
      next: `choose another node: {root}replication add vmid:${guest.vmid}`,
    });
  const { intent, ...body } = await replicationPlan({ vmid: String(guest.vmid), target }, context);
  // The checks would refuse the whole plan over these.
  await hasItsDisks(guest, context, what);
  await noOldDisks({ vmid: guest.vmid, node: intent.target }, intent.storages, context.everything, what);
  const text = `replicated to ${intent.target} ${scheduleText(intent.schedule)}`;
  return {
    ...body,
    steps: body.steps.map((step) => ({ ...step, name: `${step.name}-${guest.vmid}` })),
    says: [{ vmid: guest.vmid, text }],
  };
}

async function backupPart(uncovered: readonly Checked[], context: PlanContext<FixIntent>): Promise<Part> {
  const vmids = uncovered.map(({ guest }) => guest.vmid);
  const { intent, ...body } = await coverPlan({ vmid: vmids.map(String) }, context);
  const text = `joins backup job ${intent.job}`;
  return {
    ...body,
    // By these the next plan chooses the same job and node again.
    intent: { job: intent.job, through: intent.through ?? null },
    says: vmids.map((vmid) => ({ vmid, text })),
  };
}
