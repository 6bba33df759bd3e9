import { worded } from '../../../core/advice.ts';
import { endsAs, PROVEN_WELL } from '../../../core/news.ts';
import type { FactsToReport } from '../../../core/news-kinds.ts';
import { cardText } from '../../../core/text/card-text.ts';
import { formatDuration } from '../../../core/text/format.ts';
import { guestList } from '../guest-names.ts';
import { followEndangeredJobs } from '../ha/aftermath.ts';
import type { HaContext, NodeMemory, NodeOutageMemory } from '../ha/memory.ts';
import { forgetCutOff, isCutOff } from './evidence.ts';
import { reportNodeOutage } from './news.ts';

/** Reports that a node is back. */

/** Says whether a guest of that node is still down because its failover failed. */
export function hasFailedFailover({ memory }: HaContext, name: string): boolean {
  return Object.values(memory.services).some(
    ({ move, request = '' }) =>
      move?.failed && move.from === name && move.endedAt === undefined && !/^(stopped|ignored)$/.test(request),
  );
}

/**
 * Reports that an unreachable or shut down node is back. With `staysOpen`, its alert does not end yet, and this is
 * reported once more when the last guest runs that HA gave up.
 */
export function reportNodeBack(
  context: HaContext,
  name: string,
  node: NodeMemory,
  outage: NodeOutageMemory,
  staysOpen = hasFailedFailover(context, name),
): void {
  const wasBackBefore = outage === node.unsolved;
  const at = wasBackBefore ? node.backAt : context.at;
  if (at === undefined) throw new Error(`node ${name} is back, but it is not known since when`);
  const { startedAt } = outage;
  const wasLostWithoutFailover = outage.kind === 'node-lost' && outage.moved === 0;
  const wasBrief = wasLostWithoutFailover && !outage.confirmed;
  if (outage.said === undefined && !wasBrief) reportNodeOutage(context, name, node, outage);
  followEndangeredJobs(context, name, outage.rescue);

  const ranAllTheTime = wasLostWithoutFailover && !node.cutSilent && isCutOff(node, at);
  let awayFor = formatDuration(at - startedAt);
  if (outage.isFoundLate) awayFor = `at most ${awayFor}`;
  let title = `${name} is back, after ${awayFor}`;
  if (wasBrief) title = `${name} answers again, after at most ${awayFor}; nothing was moved`;
  else if (ranAllTheTime) title = `${name} has quorum again, after ${awayFor}; it ran all the time`;

  const facts: FactsToReport<'node-lost'> = {};
  if (wasBrief) facts.instead = ['node-lost'];
  if (outage.rescue.length > 0) facts.rescue = outage.rescue;
  if (context.memory.aftermath?.[name]) facts.followed = true;
  if (staysOpen || ranAllTheTime) facts.stillDown = [];
  if (staysOpen) facts.up = at;
  context.report({
    kind: wasBrief ? 'node-unreachable-brief' : 'node-back',
    severity: wasBrief ? 'warning' : 'info',
    incident: `node/${name}`,
    ...(staysOpen ? { phase: 'goes-on' } : endsAs(!outage.givenUp?.length)),
    node: name,
    at,
    startedAt,
    endedAt: at,
    ...worded(title),
    facts,
  });
  if (!wasBackBefore) closeOutage(node, at);
  if (staysOpen) node.unsolved = outage;
  else delete node.unsolved;
}

export function endNodeMaintenance(context: HaContext, name: string, node: NodeMemory): void {
  closeOutage(node, context.at);
  // A client that polls slowly sees the guests at home in the same poll.
  node.movedBack ??= {};
  reportBackFromMaintenance(context, name, node);
}

export function endNodeReboot(context: HaContext, name: string, node: NodeMemory, reboot: NodeOutageMemory): void {
  const { at } = context;
  const { startedAt, guests, instead } = reboot;
  const facts: FactsToReport<'node-lost'> = { movedGuests: [] };
  if (context.memory.aftermath?.[name]) facts.followed = true;
  if (instead) facts.instead = instead;
  context.report({
    kind: 'node-reboot',
    severity: 'notice',
    incident: `node/${name}`,
    ...PROVEN_WELL,
    node: name,
    at,
    startedAt,
    endedAt: at,
    guests,
    ...worded(`${name} has rebooted, in ${formatDuration(at - startedAt)}`),
    facts,
  });
  closeOutage(node, at);
}

/** Reports that a node is back from maintenance, and which of its guests are home again. */
export function reportBackFromMaintenance(context: HaContext, name: string, node: NodeMemory): void {
  const guests = Object.values(node.movedBack ?? {});
  const lines = guests.length > 0 ? [cardText`Moved back: ${guestList(guests)}`] : [];
  context.report({
    kind: 'node-back-from-maintenance',
    severity: 'info',
    incident: `node/${name}`,
    ...PROVEN_WELL,
    node: name,
    at: node.backAt ?? context.at,
    ...worded(`${name} is back from maintenance`, lines),
    facts: { movedBack: guests },
  });
}

function closeOutage(node: NodeMemory, at: number): void {
  delete node.open;
  forgetCutOff(node);
  node.backAt = at;
}
