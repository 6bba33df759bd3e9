import type { News } from '../../../core/news.ts';
import { duration } from '../../../core/text/format.ts';
import { guestNames } from '../guest-names.ts';
import { noteEndangered } from '../ha/aftermath.ts';
import type { NodeMemory, NodeTrouble, Saying } from '../ha/memory.ts';
import type { NewsFacts } from '../step.ts';
import { forgetCut, isCutOff } from './evidence.ts';
import { plain, sayTrouble } from './news.ts';

/** Reports that a node is back. */

/** Says whether a guest of that node is still down because its failover failed. */
export function hasFailed({ memory }: Saying, name: string): boolean {
  return Object.values(memory.services).some(
    ({ move, request = '' }) =>
      move?.failed && move.from === name && move.endedAt === undefined && !/^(stopped|ignored)$/.test(request),
  );
}

/**
 * Reports that an unreachable or shut down node is back. With `staysOpen`, its alert does not end yet, and this is
 * reported once more when the last guest runs that HA gave up.
 */
export function sayBack(
  context: Saying,
  name: string,
  node: NodeMemory,
  outage: NodeTrouble,
  staysOpen = hasFailed(context, name),
): void {
  const wasBackBefore = outage === node.unsolved;
  const at = wasBackBefore ? node.backAt : context.at;
  if (at === undefined) throw new Error(`node ${name} is back, but it is not known since when`);
  const { startedAt } = outage;
  const wasLostWithoutFailover = outage.kind === 'node-lost' && outage.moved === 0;
  const wasBrief = wasLostWithoutFailover && !outage.confirmed;
  if (outage.said === undefined && !wasBrief) sayTrouble(context, name, node, outage);
  noteEndangered(context, name, outage.rescue);

  const ranAllTheTime = wasLostWithoutFailover && !node.cutSilent && isCutOff(node, at);
  let awayFor = duration(at - startedAt);
  if (outage.isFoundLate) awayFor = `at most ${awayFor}`;
  let text = `${name} is back, after ${awayFor}`;
  if (wasBrief) text = `${name} answers again, after at most ${awayFor}; nothing was moved`;
  else if (ranAllTheTime) text = `${name} has quorum again, after ${awayFor}; it ran all the time`;

  const facts: NewsFacts = {};
  if (wasBrief) facts.instead = ['node-lost'] satisfies News['kind'][];
  if (outage.rescue.length > 0) facts.rescue = outage.rescue;
  if (context.memory.aftermath?.[name]) facts.followed = true;
  if (staysOpen || ranAllTheTime) facts.stillDown = [];
  if (staysOpen) facts.up = at;
  context.say({
    kind: wasBrief ? 'node-unreachable-brief' : 'node-back',
    severity: wasBrief ? 'warning' : 'info',
    incident: `node/${name}`,
    phase: staysOpen ? 'goes-on' : 'ends',
    unseen: !staysOpen && outage.givenUp?.length ? true : undefined,
    node: name,
    at,
    startedAt,
    endedAt: at,
    text,
    facts,
  });
  if (!wasBackBefore) closeOutage(node, at);
  if (staysOpen) node.unsolved = outage;
  else delete node.unsolved;
}

export function endNodeMaintenance(context: Saying, name: string, node: NodeMemory): void {
  closeOutage(node, context.at);
  // A client that polls slowly sees the guests at home in the same poll.
  node.movedBack ??= {};
  sayMovedBack(context, name, node);
}

export function endNodeReboot(context: Saying, name: string, node: NodeMemory, reboot: NodeTrouble): void {
  const { at } = context;
  const { startedAt, guests, instead } = reboot;
  const facts: NewsFacts = { movedGuests: [] };
  if (context.memory.aftermath?.[name]) facts.followed = true;
  if (instead) facts.instead = instead;
  context.say({
    kind: 'node-reboot',
    severity: 'notice',
    incident: `node/${name}`,
    phase: 'ends',
    node: name,
    at,
    startedAt,
    endedAt: at,
    guests,
    text: `${name} has rebooted, in ${duration(at - startedAt)}`,
    facts,
  });
  closeOutage(node, at);
}

/** Reports that a node is back from maintenance, and which of its guests are home again. */
export function sayMovedBack(context: Saying, name: string, node: NodeMemory): void {
  const guests = Object.values(node.movedBack ?? {});
  const lines = [`${name} is back from maintenance`];
  if (guests.length > 0) lines.push(`Moved back: ${guestNames(guests)}`);
  context.say({
    kind: 'node-back-from-maintenance',
    severity: 'info',
    incident: `node/${name}`,
    phase: 'ends',
    node: name,
    at: node.backAt ?? context.at,
    text: lines.join('\n'),
    facts: { movedBack: plain(guests) },
  });
}

function closeOutage(node: NodeMemory, at: number): void {
  delete node.open;
  forgetCut(node);
  node.backAt = at;
}
