import { z } from 'zod';
import { NO_LONGER_SEEN, type Observation, PROVEN_WELL } from '../../core/news.ts';
import type { FactsToReport } from '../../core/news-kinds.ts';
import { CorosyncNodeRow } from '../../core/pve/answers/cluster.ts';
import { num } from '../../core/pve/answers/fields.ts';
import { DAY } from '../../core/time-units.ts';
import { readableEntries, readableRows } from './read-answers.ts';
import type { DetectedNews } from './step.ts';

/** Detects votes that were changed in the config of corosync, or lowered at run time with `pvecm expected`. */

type VotesByNode = Record<string, number>;

export interface VotesMemory {
  /** These are the votes as they were first seen. */
  expected: VotesByNode;
  now: VotesByNode;
  /** This is the total that corosync counts with, where that is less than the nodes have. */
  lowered?: number;
  /** It is set while the alert is open, and holds its last text and when it opened. */
  told?: { text: string; since: number };
}

/** After this time, changed votes count as wanted. */
const ACCEPT_CHANGE_AFTER = DAY;

type Report = (news: DetectedNews) => void;

/** Takes in the answer of `/cluster/config/nodes`. Nodes that join or leave are no change of votes. */
export function seeConfiguredVotes(
  before: VotesMemory | undefined,
  { data, at }: Observation,
  report: Report,
): VotesMemory | undefined {
  const now: VotesByNode = {};
  for (const { name, votes } of readableRows(CorosyncNodeRow, data)) {
    if (name !== undefined && votes !== undefined) now[name] = votes;
  }
  if (Object.keys(now).length === 0) return before;
  const isAccepted =
    before?.told !== undefined && before.lowered === undefined && at - before.told.since >= ACCEPT_CHANGE_AFTER;
  const baseline = isAccepted ? now : (before?.expected ?? {});
  const expected = Object.fromEntries(Object.entries(now).map(([node, votes]) => [node, baseline[node] ?? votes]));
  const isUndone = !before || nodesWithChangedVotes(before).every((node) => now[node] === before.expected[node]);
  return updateAlert({ ...before, expected, now }, at, report, isUndone);
}

const ExpectedVotes = z.object({ expected: num });

/** Takes in what the nodes count with. The highest number counts, since a node may lag behind a change of the config. */
export function seeExpectedVotes(before: VotesMemory | undefined, { data, at }: Observation, report: Report) {
  const counted = readableEntries(ExpectedVotes, data).map(([, { expected }]) => expected);
  if (!before || counted.length === 0) return before;
  const memory = { ...before };
  const highest = Math.max(...counted);
  if (highest < totalVotes(before.now)) memory.lowered = highest;
  else delete memory.lowered;
  return updateAlert(memory, at, report, true);
}

function totalVotes(votesByNode: VotesByNode): number {
  return Object.values(votesByNode).reduce((sum, votes) => sum + votes, 0);
}

function nodesWithChangedVotes({ now, expected }: VotesMemory): string[] {
  return Object.keys(now).filter((node) => now[node] !== expected[node]);
}

/** `isUndone` is false where a change of votes was merely accepted, or has left with its node. */
function updateAlert(memory: VotesMemory, at: number, report: Report, isUndone: boolean): VotesMemory {
  const { told: alert, ...withoutAlert } = memory;
  const text = describeUnexpectedVotes(memory);
  if (text === (alert?.text ?? '')) return memory;

  const facts: FactsToReport<'votes-unexpected'> = { votes: memory.now, expected: memory.expected };
  if (memory.lowered !== undefined) facts.lowered = memory.lowered;
  if (text === '') {
    report({ ...alertEnd(memory.now, at, isUndone), facts });
    return withoutAlert;
  }

  const parts = nodesWithChangedVotes(memory);
  if (memory.lowered !== undefined) parts.unshift('expected votes');
  const phase = alert ? 'goes-on' : 'opens';
  report({ kind: 'votes-unexpected', severity: 'warning', incident: 'quorum/votes', phase, at, parts, text, facts });
  return { ...withoutAlert, told: { text, since: alert?.since ?? at } };
}

function alertEnd(now: VotesByNode, at: number, isUndone: boolean): DetectedNews {
  const end = { kind: 'votes-expected', severity: 'info', incident: 'quorum/votes', at } as const;
  const list = Object.entries(now)
    .map(([node, votes]) => `${node} ${votes}`)
    .join(', ');
  if (isUndone) return { ...end, ...PROVEN_WELL, text: `Votes are as expected again: ${list}` };
  return { ...end, ...NO_LONGER_SEEN, text: `the earlier votes. These count as wanted now: ${list}` };
}

/** The text is empty while all votes are as expected. */
function describeUnexpectedVotes(memory: VotesMemory): string {
  const { expected, now, lowered } = memory;
  const total = totalVotes(now);
  const lines: string[] = [];
  if (lowered !== undefined) {
    lines.push(
      `Expected votes LOWERED: corosync expects ${lowered} of ${total}`,
      'Nodes that are cut off may then have quorum too, and start guests a second time.',
      `Next: when all nodes are back, run on one of them: pvecm expected ${total}`,
    );
  }
  const changes = nodesWithChangedVotes(memory).map(
    (node) => `${node} has ${now[node] ?? 'none'}, had ${expected[node] ?? 'none'}`,
  );
  if (changes.length > 0) {
    lines.push(
      `Votes CHANGED: ${changes.join('; ')}`,
      `Quorum now needs ${Math.floor(total / 2) + 1} of ${total} votes.`,
    );
  }
  return lines.join('\n');
}
