import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { RoleSource } from '../../src/core/person.ts';
import type { PlannedStep } from '../../src/core/plan.ts';
import { PLATFORMS } from '../../src/core/platforms.ts';
import { recordStep } from '../../src/core/pve/node-operations.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import { KEPT, type KeptRecord, LINKS } from '../../src/core/records-kept.ts';
import { count, sentence } from '../../src/core/text/format.ts';
import { previewCard, resultCard } from '../parts/cards.ts';
import { person } from '../parts/options.ts';
import { endLines, laterRisk, leftLines, NOT_REMOVED, nameOf, someWaits } from '../ssh/parts/end-lines.ts';
import {
  type Ending,
  endingOf,
  forgetSteps,
  type Held,
  heldBy,
  heldElsewhere,
  inSight,
  waitingFor,
} from '../ssh/parts/revoke-plan.ts';
import { type StrayKeys, strayKeysStep } from '../ssh/parts/steps.ts';
import { leftByHand } from './parts/unmanaged-keys.ts';

type RemoveIntent = {
  readonly person: string;
  readonly name: string;
  readonly ends: readonly string[];
  readonly left: readonly string[];
};

export const personRemove = defineCommand({
  name: 'person remove',
  summary: 'Remove all SSH access of somebody who leaves, on every cluster, and their GitHub link',
  examples: ['person remove person:@alice'],
  options: { person },
  positional: ['person'],
  action: 'person.remove',
  risk: 'disruptive',
  version: 1,
  plan,
  preview: (plan) =>
    previewCard(plan, [
      ...plan.intent.ends,
      ...plan.intent.left,
      'Home folders stay. If one part fails, the others are done all the same.',
    ]),
  result: (plan, run) => {
    const left = plan.intent.left;
    const removed =
      left.length > 0
        ? 'Access removed, but NOT everywhere'
        : someWaits(plan)
          ? 'Access removed in part, the rest follows'
          : 'All access removed';
    const card = resultCard(`${removed}: ${plan.intent.name}`, run, [...plan.intent.ends, ...left]);
    return left.length > 0 ? { ...card, tone: 'warning' } : card;
  },
});

/** One cluster's part of it. */
interface Part {
  readonly cluster: string;
  readonly held: Held;
  readonly endings: readonly Ending[];
  /** Grants of containers that the asker may not see. */
  readonly hidden: number;
}

async function plan(
  { person: wanted }: { readonly person: string },
  context: PlanContext,
): Promise<PlanBody<RemoveIntent>> {
  const { clusters, findPerson, clock, zone, root } = context;
  const who = await findPerson(wanted);
  const id = who?.id ?? wanted.replace(/^@/, '');
  const name = who?.name ?? id;
  const what = `No access of ${name} was removed`;
  const parts = await Promise.all(clusters.map((place) => partOf(id, place, context, what)));
  const notes = await notesOf(id, context);
  const login = who?.github ?? linkOf(notes);
  const byHand = await Promise.all(clusters.map((place) => leftByHand(id, login, place, context)));
  const strays = byHand.flatMap((found) => found.strays);
  const steps = [
    ...parts.flatMap(({ endings }) => endings.flatMap((ending) => ending.steps)),
    ...parts.flatMap(({ cluster, held }) => forgetSteps(held, `${cluster} `)),
    ...strays.map(strayKeysStep),
    ...notes.map((note) => forgetNote(id, note)),
  ];
  const elsewhere = await heldElsewhere(id, new Set(clusters.map((place) => place.name)), context.kept);
  const sources = await context.rolesOf(id);
  const left = [
    ...parts.flatMap(leftOf),
    ...byHand.flatMap((found) =>
      found.left.map((line) => `${NOT_REMOVED}${line}. Next: {root}ssh import, then run this again`),
    ),
    ...otherwiseLeft(id, elsewhere, who, notes, sources),
    ...((await context.factor(id)) ? [`${NOT_REMOVED}their second factor. Next: {root}2fa reset person:${id}`] : []),
  ];
  const unseen = byHand.flatMap((found) => found.unseen);
  const doubts = sources.flatMap(({ doubt }) => doubt ?? []);
  if (steps.length === 0) {
    fail('not-found', {
      what,
      why: sentence(
        left[0]?.replace(NOT_REMOVED, 'only this is left: ') ?? `${name} has neither SSH access nor a GitHub link`,
      ),
      next: `see who has access: ${root}person list`,
    });
  }
  const many = parts.filter(({ endings }) => endings.length > 0).length > 1;
  const ends = parts.flatMap(({ cluster, held, endings }) =>
    endLines(endings, held, clock.now(), zone).map((line) => (many ? `${cluster}: ${line}` : line)),
  );
  const link = notes.some(({ shelf }) => shelf === LINKS);
  const endings = parts.flatMap((part) => part.endings);
  return {
    target: { kind: 'person', id, name },
    title: `Remove all access: ${name}, ${count(endings.length, 'container')}${link ? ' and the GitHub link' : ''}`,
    intent: {
      person: id,
      name,
      ends: [...ends, ...strays.map(strayLine), ...(link ? ['The link to GitHub is removed'] : [])],
      left,
    },
    guards: [],
    observations: [
      ...(unseen.length > 0 ? [{ label: 'Not checked for keys added by hand', value: listed(unseen) }] : []),
      ...doubts.map((value) => ({ label: 'Unknown', value })),
    ],
    risks: [...endings.filter(({ when }) => when === 'later').map(laterRisk), ...endings.flatMap(({ risks }) => risks)],
    steps,
    reserves: [],
    locks: locksOf(id, parts, strays),
  };
}

async function partOf(
  id: string,
  place: PlanContext['clusters'][number],
  { kept }: PlanContext,
  what: string,
): Promise<Part> {
  const { held, hidden } = await inSight(await heldBy(id, place.name, kept), place);
  const endings = await Promise.all(
    held.grants.map((grant) =>
      endingOf(grant, place, {
        // A line of their own in an account made for them would let a leaver stay.
        account: 'ours',
        suffix: `${place.name} ${nameOf(grant)}`,
        queued: waitingFor(held, grant),
        what,
      }),
    ),
  );
  return { cluster: place.name, held, endings, hidden };
}

/** The link, and what was decided about their keys. */
async function notesOf(id: string, { kept }: PlanContext): Promise<readonly KeptRecord[]> {
  const shelves = await Promise.all([LINKS, KEPT].map((shelf) => kept.entries(shelf)));
  return shelves.flat().filter(({ value }) => (value as { readonly person?: string } | null)?.person === id);
}

const forgetNote = (id: string, { shelf, key, value }: KeptRecord): PlannedStep => ({
  ...recordStep({ shelf, key, value: null }, value, {
    name: key === id ? shelf : `${shelf} ${key}`,
    says: shelf === LINKS ? 'Removing the link to GitHub' : 'Removing what was decided about their keys',
  }),
  alone: true,
});

const leftOf = ({ cluster, endings, hidden }: Part): readonly string[] => leftLines(endings, hidden, cluster);

const linkOf = (notes: readonly KeptRecord[]): string | undefined =>
  (notes.find(({ shelf }) => shelf === LINKS)?.value as { readonly login?: string } | undefined)?.login;

const SHOWN = 4;
const listed = (lines: readonly string[]): string =>
  [...lines.slice(0, SHOWN), ...(lines.length > SHOWN ? [`${lines.length - SHOWN} more`] : [])].join(', ');

/** What this plan cannot do, so that somebody does it. */
function otherwiseLeft(
  id: string,
  elsewhere: number,
  who: { readonly id: string; readonly github?: string } | undefined,
  notes: readonly KeptRecord[],
  sources: readonly RoleSource[],
): readonly string[] {
  const linked = who?.github !== undefined && linkOf(notes)?.toLowerCase() !== who.github.toLowerCase();
  return [
    ...(elsewhere > 0
      ? [`${NOT_REMOVED}access on other clusters, which you may not see or are not in the config`]
      : []),
    ...(linked && !sources.some(({ from }) => from === 'config')
      ? [`${NOT_REMOVED}their entry in the config, under people: ${who.id}. Next: an admin removes it`]
      : []),
    ...sources.filter(({ roles }) => roles.length > 0).map((source) => roleLeft(id, source)),
  ];
}

/** With a role they go on giving orders to the bot, and approving those of others. */
function roleLeft(id: string, { from, roles }: RoleSource): string {
  const role = `their ${roles.length === 1 ? 'role' : 'roles'} ${roles.join(', ')}`;
  if (from === 'config')
    return `${NOT_REMOVED}${role} in the config, under people: ${id}. Next: an admin removes ${roles.length === 1 ? 'it' : 'them'}`;
  return `${NOT_REMOVED}${role}, from a group on ${PLATFORMS[from].name}. Next: remove them from that group`;
}

const strayLine = ({ guest, user }: StrayKeys): string =>
  `${guestLabel(guest)}: old keys of ${user} are removed, which came back with a rollback, restore or clone`;

function locksOf(id: string, parts: readonly Part[], strays: readonly StrayKeys[]): readonly string[] {
  const guests = parts.flatMap(({ cluster, held }) =>
    [...held.grants, ...held.queued.map(({ grant }) => grant)].map(({ vmid }) => `guest/${cluster}/${vmid}`),
  );
  const others = strays.map(({ cluster, guest }) => `guest/${cluster}/${guest.vmid}`);
  return [...new Set([`link/${id}`, ...guests, ...others])].sort();
}
