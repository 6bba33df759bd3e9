import { z } from 'zod';
import { HOUR, toMs } from '../../src/core/basics/time-units.ts';
import type { CardText, CommandOffer } from '../../src/core/chat/card.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import { defineSchedule, type ScheduleContext } from '../../src/core/commands/schedule.ts';
import { findZfsCopyReport } from '../../src/core/systems/zfs-copies.ts';
import { asCode, cardText, commandText } from '../../src/core/text/card-text.ts';
import { countOf } from '../../src/core/text/format.ts';
import { giveWay } from '../../src/core/waiting/give-way.ts';
import { checkGuestRules, checkGuestRulesWithObstacles, hasGuestRules } from '../rules/breaches/all-guests.ts';
import { checkNodeRules } from '../rules/breaches/node-logins.ts';
import { publicBreachText } from '../rules/report/cards.ts';

/** Looks for new violations of house rules every ten minutes. */
export const rulesNew = defineSchedule({
  name: 'rules-new',
  summary: 'Reports guests and nodes that no longer follow a house rule, all in one message',
  schedule: '*/10 * * * *',
  budget: 0,
  after: ['rules fix', 'rules except'],
  run: (context) => run({ ...context, defaults: withoutSnapshotRule(context.defaults) }),
});

/** A snapshot takes weeks to become old. The weekly list is soon enough, and a round is spared a request for each guest. */
const withoutSnapshotRule = (defaults: ScheduleContext['defaults']): ScheduleContext['defaults'] => ({
  ...defaults,
  rules: { ...defaults.rules, snapshots: false },
});

/** A new guest is still being set up, so it is not reported for this long. */
const GRACE_MS = toMs(HOUR);
const MAX_BUTTONS = 3;
/** Each guest costs its node a request. Beyond so many they take turns, and all have had theirs after so many rounds. */
const GUESTS_PER_ROUND = 500;
const MAX_ROUNDS = 6;

/** A breach is `103 swap` or `ovh1 sudo`. */
const memorySchema = z.strictObject({
  /** By guest or node: when it was first seen, epoch milliseconds. */
  since: z.record(z.string(), z.number()),
  /** The breaches that are no news any more. */
  known: z.array(z.string()),
  /** The messages that are still open. */
  told: z.array(z.strictObject({ key: z.string(), breaches: z.array(z.string()) })),
  /** Where guests take turns, this is the vmid that had the last one. */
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
  const { clock, recall, remember, postNotice } = context;
  const now = clock.now();
  const memory = await recall(memorySchema);
  // Without a rule no guest needs to be read, once the messages about earlier rules are closed.
  const { rules } = context.defaults;
  const readsGuests = hasPostedGuestRules(context.defaults) || !!memory?.told.length;
  if (!readsGuests && !rules.rootLogin && !rules.sudo) return;
  const { due, last } = guestsOfThisRound(readsGuests ? await context.reader.guests() : [], memory, now);
  const { subjects, isConclusive } = await checkSubjects(context, due);
  await giveWay();
  const { since, known = [], told: openMessages = [] }: Partial<Memory> = memory ?? {};
  const before = new Set(known);
  const current = new Set(subjects.flatMap(breachIds));
  const isStillOpen = (breach: string) =>
    current.has(breach) || !isConclusive(subjectOf(breach), breach.endsWith(' replication'));
  // The weekly list has what existed in the first round, and what a node was like before it could be asked.
  const isOld = ({ id, isNode }: Subject) => since === undefined || (isNode && since[id] === undefined);
  const firstSeen = Object.fromEntries([
    ...Object.entries(since ?? {}).filter(([id]) => !isConclusive(id)),
    ...subjects.map((subject) => [subject.id, since?.[subject.id] ?? (isOld(subject) ? 0 : now)] as const),
  ]);
  const newBreaches = subjects
    // Every subject has got its entry just above.
    .filter((subject) => !isOld(subject) && now - firstSeen[subject.id]! >= GRACE_MS)
    .map((subject) => ({
      ...subject,
      breaches: subject.breaches.filter(({ rule }) => !before.has(`${subject.id} ${rule}`)),
    }))
    .filter(({ breaches }) => breaches.length > 0);
  const messages = [...openMessages];
  if (newBreaches.length > 0) {
    const key = `rules-new/${now}`;
    await postNotice({ whole: true, key, ...breachNotice(await withoutRefused(newBreaches, context), context) });
    messages.push({ key, breaches: newBreaches.flatMap(breachIds) });
  }
  const resolved = messages.filter(({ breaches }) => !breaches.some(isStillOpen));
  for (const message of resolved)
    await postNotice({ whole: true, key: message.key, card: resolvedCard(message, context) });
  const updated: Memory = {
    since: firstSeen,
    known: [
      ...new Set([
        ...known.filter(isStillOpen),
        ...newBreaches.flatMap(breachIds),
        ...subjects.filter(isOld).flatMap(breachIds),
      ]),
    ],
    told: messages.filter((message) => !resolved.includes(message)),
  };
  if (last !== undefined) updated.last = last;
  await remember(updated);
}

/** Guests without a backup job have an alert of their own, and no guest can lack replication to nowhere. */
const hasPostedGuestRules = ({ ct, rules }: ScheduleContext['defaults']): boolean =>
  hasGuestRules({ rules: { ...rules, backup: false, replication: rules.replication && ct.replicateTo.length > 0 } });

/** New guests and those in an open message are checked in each round. */
function guestsOfThisRound(all: readonly Guest[], memory: Memory | undefined, now: number) {
  if (!memory || all.length <= GUESTS_PER_ROUND) return { due: all, last: undefined };
  const { since, told: openMessages, last = 0 } = memory;
  const numbers = all.map(({ vmid }) => vmid).sort((a, b) => a - b);
  const queue = [...numbers.filter((vmid) => vmid > last), ...numbers.filter((vmid) => vmid <= last)];
  const turn = queue.slice(0, Math.max(GUESTS_PER_ROUND, Math.ceil(all.length / MAX_ROUNDS)));
  const wanted = new Set([...turn.map(String), ...openMessages.flatMap(({ breaches }) => breaches.map(subjectOf))]);
  const isNew = (vmid: number) => now - (since[vmid] ?? now) < 2 * GRACE_MS;
  return { due: all.filter(({ vmid }) => wanted.has(String(vmid)) || isNew(vmid)), last: turn.at(-1) };
}

const breachIds = ({ id, breaches }: Subject): readonly string[] => breaches.map(({ rule }) => `${id} ${rule}`);
const subjectOf = (breach: string): string => breach.replace(/ .*/s, '');

/** `isConclusive` says that a subject was checked, or is deleted. No answer is no sign that it follows a rule again. */
async function checkSubjects(
  context: ScheduleContext,
  due: readonly Guest[],
): Promise<{
  readonly subjects: readonly Subject[];
  readonly isConclusive: (id: string, replication?: boolean) => boolean;
}> {
  const [guests, nodes, listed] = await Promise.all([
    checkGuestRules({ ...context, copies: findZfsCopyReport(context.systems) }, due),
    checkNodeRules(context),
    context.reader.guests(),
  ]);
  const subjects: readonly Subject[] = [
    ...nodes.checked.map(({ node, breaches }) => ({
      id: node,
      name: node,
      isNode: true,
      breaches: breaches.map(({ rule, publicText }) => ({ rule, text: publicText, fixable: false })),
    })),
    ...guests.checked.map(({ guest, breaches }) => ({
      id: String(guest.vmid),
      name: `${guest.vmid} ${guest.name}`,
      isNode: false,
      // Guests without a backup job have an alert of their own.
      breaches: breaches
        .filter(({ rule }) => rule !== 'backup')
        .map((breach) => ({ rule: breach.rule, text: publicBreachText(breach), fixable: breach.fixable })),
    })),
  ];
  const asked = new Set(subjects.map(({ id }) => id));
  const existing = new Set(listed.map(({ vmid }) => String(vmid)));
  const { storages } = guests.facts;
  const unread = new Set(
    guests.checked.filter(({ guest }) => !storages.has(guest.node)).map(({ guest }) => String(guest.vmid)),
  );
  const isConclusive = (id: string, replication = false) => {
    if (asked.has(id)) return !(replication && unread.has(id));
    const isGuest = /^\d+$/.test(id);
    return isGuest && !existing.has(id);
  };
  return { subjects, isConclusive };
}

/** Whether a fix would be refused is read only when there is something to post. */
async function withoutRefused(newBreaches: readonly Subject[], context: ScheduleContext): Promise<readonly Subject[]> {
  const ids = new Set(newBreaches.map(({ id }) => id));
  const guests = (await context.reader.guests()).filter(({ vmid }) => ids.has(String(vmid)));
  const { checked } = await checkGuestRulesWithObstacles(
    { ...context, copies: findZfsCopyReport(context.systems) },
    guests,
  );
  const refused = new Set(
    checked.flatMap(({ guest, breaches }) =>
      breaches.filter(({ obstacle }) => obstacle !== undefined).map(({ rule }) => `${guest.vmid} ${rule}`),
    ),
  );
  return newBreaches.map((subject) => ({
    ...subject,
    breaches: subject.breaches.map((breach) =>
      refused.has(`${subject.id} ${breach.rule}`) ? { ...breach, fixable: false } : breach,
    ),
  }));
}

function breachNotice(newBreaches: readonly Subject[], { cluster, root }: ScheduleContext) {
  const fixable = newBreaches.filter(({ breaches }) => breaches.some((breach) => breach.fixable));
  const offers = fixable.slice(0, MAX_BUTTONS).map(
    ({ id, name }): CommandOffer => ({
      label: `Fix ${name}`.slice(0, 75),
      command: 'rules fix',
      options: { vmid: id },
    }),
  );

  const lines: CardText[] = [];
  if (fixable[0]) lines.push(cardText`Next: ${commandText('rules fix', { vmid: fixable[0].id })}`);
  else lines.push(cardText`Next: ${asCode(`${root}rules check`)} shows what to type`);
  const guest = newBreaches.find(({ isNode }) => !isNode);
  if (guest?.breaches[0])
    lines.push(
      cardText`If it is meant so: ${commandText('rules except', { vmid: guest.id, rule: guest.breaches[0].rule })}`,
    );

  const tone = 'warning' as const;
  const [first, ...others] = newBreaches;
  if (first && others.length === 0) {
    const title = `House rule NOT followed any more: ${first.name}, ${first.breaches.map(({ text }) => text).join(', ')}`;
    return { card: { title, tone, lines }, offers };
  }
  const title = `House rules NOT followed any more: ${newBreaches.length} cases on cluster ${cluster}`;
  const rows = newBreaches.flatMap(({ name, breaches }) => breaches.map(({ text }) => [name, text]));
  return { card: { title, tone, lines, table: { columns: ['Where', 'Problem'], rows } }, offers };
}

const resolvedCard = ({ breaches }: Memory['told'][number], { cluster }: ScheduleContext) => {
  const subjects = [...new Set(breaches.map(subjectOf))].sort();
  const names = subjects.length > 3 ? countOf(subjects.length, 'case') : subjects.join(', ');
  return { title: `Resolved: house rules, ${names} on cluster ${cluster}`, tone: 'good' as const };
};
