import { z } from 'zod';
import type { Offer } from '../../src/core/card.ts';
import type { Guest } from '../../src/core/cluster.ts';
import { seenCopies } from '../../src/core/copies.ts';
import { giveWay } from '../../src/core/give-way.ts';
import { defineSchedule, type ScheduleContext } from '../../src/core/schedule.ts';
import { count } from '../../src/core/text/format.ts';
import { openText } from '../rules/parts/cards.ts';
import { lookAtGuests, lookForFixes } from '../rules/parts/look.ts';
import { lookAtNodes } from '../rules/parts/nodes.ts';

export const rulesNew = defineSchedule({
  name: 'rules-new',
  summary: 'Reports guests and nodes that no longer follow a house rule, all in one message',
  schedule: '*/10 * * * *',
  budget: 0,
  after: ['rules fix', 'rules except'],
  run: (context) => run(context),
});

/** A new guest is still being set up. */
const GRACE = 3_600_000;
const BUTTONS = 3;
/** Each guest costs its node a question: beyond so many they take turns, and all have had theirs after so many rounds. */
const AT_ONCE = 500;
const MOST_TURNS = 6;

/** A breach is `103 swap` or `ovh1 sudo`. */
const memorySchema = z.strictObject({
  /** By guest or node: when it was first seen, epoch milliseconds. */
  since: z.record(z.string(), z.number()),
  known: z.array(z.string()),
  /** Messages that stand open. */
  told: z.array(z.strictObject({ key: z.string(), breaches: z.array(z.string()) })),
  /** Where guests take turns: the last one that had its own. */
  last: z.number().optional(),
});
type Memory = z.infer<typeof memorySchema>;

interface Subject {
  /** Number of the guest, or name of the node. */
  readonly id: string;
  readonly name: string;
  readonly isNode: boolean;
  readonly breaches: readonly { readonly rule: string; readonly text: string; readonly fixable: boolean }[];
}

async function run(context: ScheduleContext): Promise<void> {
  const { clock, recall, remember, tell } = context;
  const now = clock.now();
  const memory = memorySchema.safeParse(await recall()).data;
  const { due, last } = turnOf(await context.reader.guests(), memory, now);
  const { subjects, isSure } = await look(context, due);
  await giveWay();
  const { since, known = [], told = [] }: Partial<Memory> = memory ?? {};
  const before = new Set(known);
  const current = new Set(subjects.flatMap(idsOf));
  const stands = (breach: string) => current.has(breach) || !isSure(subjectOf(breach), breach.endsWith(' replication'));
  // What a node was like before it could be asked is in the weekly list, and so is all at the first look.
  const isOld = ({ id, isNode }: Subject) => since === undefined || (isNode && since[id] === undefined);
  const seen = Object.fromEntries([
    ...Object.entries(since ?? {}).filter(([id]) => !isSure(id)),
    ...subjects.map((one) => [one.id, since?.[one.id] ?? (isOld(one) ? 0 : now)] as const),
  ]);
  const fresh = subjects
    .filter((one) => !isOld(one) && now - seen[one.id]! >= GRACE)
    .map((one) => ({ ...one, breaches: one.breaches.filter(({ rule }) => !before.has(`${one.id} ${rule}`)) }))
    .filter(({ breaches }) => breaches.length > 0);
  const messages = [...told];
  if (fresh.length > 0) {
    const key = `rules-new/${now}`;
    await tell({ whole: true, key, ...notice(await withoutRefused(fresh, context), context) });
    messages.push({ key, breaches: fresh.flatMap(idsOf) });
  }
  const over = messages.filter(({ breaches }) => !breaches.some(stands));
  for (const one of over) await tell({ whole: true, key: one.key, card: settled(one, context) });
  await remember({
    since: seen,
    known: [...new Set([...known.filter(stands), ...fresh.flatMap(idsOf), ...subjects.filter(isOld).flatMap(idsOf)])],
    told: messages.filter((one) => !over.includes(one)),
    ...(last === undefined ? {} : { last }),
  });
}

/** New guests and those in an open message are looked at in each round. */
function turnOf(all: readonly Guest[], memory: Memory | undefined, now: number) {
  if (!memory || all.length <= AT_ONCE) return { due: all, last: undefined };
  const { since, told, last = 0 } = memory;
  const numbers = all.map(({ vmid }) => vmid).sort((a, b) => a - b);
  const queue = [...numbers.filter((vmid) => vmid > last), ...numbers.filter((vmid) => vmid <= last)];
  const turn = queue.slice(0, Math.max(AT_ONCE, Math.ceil(all.length / MOST_TURNS)));
  const wanted = new Set([...turn.map(String), ...told.flatMap(({ breaches }) => breaches.map(subjectOf))]);
  const isNew = (vmid: number) => now - (since[vmid] ?? now) < 2 * GRACE;
  return { due: all.filter(({ vmid }) => wanted.has(String(vmid)) || isNew(vmid)), last: turn.at(-1) };
}

const idsOf = ({ id, breaches }: Subject): readonly string[] => breaches.map(({ rule }) => `${id} ${rule}`);
const subjectOf = (breach: string): string => breach.split(' ')[0]!;

/** `isSure`: it was looked at, or is deleted. No answer is no sign that it follows a rule again. */
async function look(
  context: ScheduleContext,
  due: readonly Guest[],
): Promise<{
  readonly subjects: readonly Subject[];
  readonly isSure: (id: string, replication?: boolean) => boolean;
}> {
  const [guests, nodes, listed] = await Promise.all([
    lookAtGuests({ ...context, copies: seenCopies(context.systems) }, due),
    lookAtNodes(context),
    context.reader.guests(),
  ]);
  const subjects: readonly Subject[] = [
    ...nodes.checked.map(({ node, breaches }) => ({
      ...{ id: node, name: node, isNode: true },
      breaches: breaches.map(({ rule, open }) => ({ rule, text: open, fixable: false })),
    })),
    ...guests.checked.map(({ guest, breaches }) => ({
      ...{ id: String(guest.vmid), name: `${guest.vmid} ${guest.name}`, isNode: false },
      // Guests without a backup job have an alert of their own.
      breaches: breaches
        .filter(({ rule }) => rule !== 'backup')
        .map((breach) => ({ rule: breach.rule, text: openText(breach), fixable: breach.fixable })),
    })),
  ];
  const asked = new Set(subjects.map(({ id }) => id));
  const there = new Set(listed.map(({ vmid }) => String(vmid)));
  const { storages } = guests.known;
  const unread = new Set(
    guests.checked.filter(({ guest }) => !storages.has(guest.node)).map(({ guest }) => String(guest.vmid)),
  );
  const isSure = (id: string, replication = false) =>
    asked.has(id) ? !(replication && unread.has(id)) : /^\d+$/.test(id) && !there.has(id);
  return { subjects, isSure };
}

/** Whether a fix would be refused is read only when there is something to post. */
async function withoutRefused(fresh: readonly Subject[], context: ScheduleContext): Promise<readonly Subject[]> {
  const ids = new Set(fresh.map(({ id }) => id));
  const guests = (await context.reader.guests()).filter(({ vmid }) => ids.has(String(vmid)));
  const { checked } = await lookForFixes({ ...context, copies: seenCopies(context.systems) }, guests);
  const refused = new Set(
    checked.flatMap(({ guest, breaches }) =>
      breaches.flatMap(({ rule, obstacle }) => (obstacle === undefined ? [] : `${guest.vmid} ${rule}`)),
    ),
  );
  return fresh.map((one) => ({
    ...one,
    breaches: one.breaches.map((each) => (refused.has(`${one.id} ${each.rule}`) ? { ...each, fixable: false } : each)),
  }));
}

function notice(fresh: readonly Subject[], { cluster, root }: ScheduleContext) {
  const text = ({ breaches }: Subject) => breaches.map((breach) => breach.text).join(', ');
  const [first, ...others] = fresh;
  const fixable = fresh.filter(({ breaches }) => breaches.some((breach) => breach.fixable));
  const guest = fresh.find(({ isNode }) => !isNode);
  return {
    card: {
      title:
        others.length === 0
          ? `House rule NOT followed any more: ${first!.name}, ${text(first!)}`
          : `House rules NOT followed any more: ${fresh.length} cases on cluster ${cluster}`,
      tone: 'warning' as const,
      lines: [
        fixable[0] ? `Next: ${root}rules fix vmid:${fixable[0].id}` : `Next: ${root}rules check shows what to type`,
        ...(guest ? [`If it is meant so: ${root}rules except vmid:${guest.id} rule:${guest.breaches[0]!.rule}`] : []),
      ],
      ...(others.length > 0
        ? {
            table: {
              columns: ['Where', 'Differs'],
              rows: fresh.flatMap((one) => one.breaches.map((breach) => [one.name, breach.text])),
            },
          }
        : {}),
    },
    offers: fixable
      .slice(0, BUTTONS)
      .map(
        ({ id, name }): Offer => ({ label: `Fix ${name}`.slice(0, 75), command: 'rules fix', options: { vmid: id } }),
      ),
  };
}

const settled = ({ breaches }: Memory['told'][number], { cluster }: ScheduleContext) => {
  const all = [...new Set(breaches.map(subjectOf))].sort();
  return {
    title: `Resolved: house rules, ${all.length > 3 ? count(all.length, 'case') : all.join(', ')} on cluster ${cluster}`,
    tone: 'good' as const,
  };
};
