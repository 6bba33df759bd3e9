import { z } from 'zod';
import type { News, Observation } from '../../core/news.ts';
import { CorosyncNodeRow } from '../../core/pve/answers/cluster.ts';
import { num } from '../../core/pve/answers/fields.ts';
import { entries, rows } from './read.ts';

/** Votes unlike expected: changed in the config of corosync, or lowered at run time with `pvecm expected`. */

export interface VotesMemory {
  /** By node: as first seen, and now. */
  expected: Record<string, number>;
  now: Record<string, number>;
  /** What corosync counts with, when that is less than the nodes have. */
  lowered?: number;
  /** What was told last, and since when something is. */
  told?: { text: string; since: number };
}

/** Seconds after which changed votes are what somebody wants. */
const ACCEPTED = 86_400;

type Say = (news: Omit<News, 'cluster'>) => void;

/** `/cluster/config/nodes`. Nodes that come and go are no news of ours. */
export function seeVotes(
  before: VotesMemory | undefined,
  { data, at }: Observation,
  say: Say,
): VotesMemory | undefined {
  const now: Record<string, number> = {};
  for (const { name, votes } of rows(CorosyncNodeRow, data))
    if (name !== undefined && votes !== undefined) now[name] = votes;
  if (Object.keys(now).length === 0) return before;
  const accepted = before?.told !== undefined && before.lowered === undefined && at - before.told.since >= ACCEPTED;
  const known = accepted ? now : (before?.expected ?? {});
  const expected = Object.fromEntries(Object.entries(now).map(([node, votes]) => [node, known[node] ?? votes]));
  const isUndone = changedOf(before).every((node) => now[node] === before?.expected[node]);
  return judged({ ...before, expected, now }, at, say, isUndone);
}

const reader = z.object({ expected: num });

/** What the nodes themselves count with; one that lags behind a change of the config proves nothing. */
export function seeCounted(before: VotesMemory | undefined, { data, at }: Observation, say: Say) {
  const counted = entries(reader, data).map(([, { expected }]) => expected);
  if (!before || counted.length === 0) return before;
  const { lowered: _, ...rest } = before;
  const most = Math.max(...counted);
  return judged(most < total(before.now) ? { ...rest, lowered: most } : rest, at, say);
}

const needed = (votes: Readonly<Record<string, number>>): string =>
  `Quorum now needs ${Math.floor(total(votes) / 2) + 1} of ${total(votes)} votes.`;

const total = (votes: Readonly<Record<string, number>>) => Object.values(votes).reduce((sum, one) => sum + one, 0);

const changedOf = (memory: VotesMemory | undefined): string[] =>
  Object.entries(memory?.now ?? {}).flatMap(([node, votes]) => (votes === memory?.expected[node] ? [] : node));

/** `isUndone`: no change of votes was merely accepted, or has left with its node. */
function judged(memory: VotesMemory, at: number, say: Say, isUndone = true): VotesMemory {
  const { expected, now, lowered, told } = memory;
  const changed = changedOf(memory);
  const lines = [
    ...(lowered === undefined
      ? []
      : [
          `Expected votes LOWERED: corosync expects ${lowered} of ${total(now)}`,
          'Nodes that are cut off may then have quorum too, and start guests a second time.',
          `Next: when all nodes are back, run on one of them: pvecm expected ${total(now)}`,
        ]),
    ...(changed.length > 0
      ? [
          `Votes CHANGED: ${changed.map((node) => `${node} has ${now[node] ?? 'none'}, had ${expected[node] ?? 'none'}`).join('; ')}`,
          needed(now),
        ]
      : []),
  ];
  const text = lines.join('\n');
  if (text === (told?.text ?? '')) return memory;
  const { told: _, ...rest } = memory;
  const over = lines.length === 0;
  const votes = Object.entries(now).map((one) => one.join(' '));
  const end = isUndone ? 'Votes are as expected again' : 'the earlier votes. These count as wanted now';
  say({
    kind: over ? 'votes-expected' : 'votes-unexpected',
    severity: over ? 'info' : 'warning',
    incident: 'quorum/votes',
    phase: over ? 'ends' : told ? 'goes-on' : 'opens',
    at,
    ...(over && !isUndone && { unseen: true }),
    ...(!over && { parts: [...(lowered === undefined ? [] : ['expected votes']), ...changed] }),
    text: over ? `${end}: ${votes.join(', ')}` : text,
    facts: { votes: now, expected, ...(lowered === undefined ? {} : { lowered }) },
  });
  return over ? rest : { ...rest, told: { text, since: told?.since ?? at } };
}
