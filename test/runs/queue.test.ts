import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { RequestRecord } from '../../src/core/request.ts';
import { fullLaneNote, isUrgent, runLaneOf } from '../../src/runs/queue.ts';

function requestFor(command: string): RequestRecord {
  const golden = readFileSync(new URL(`../golden/plans/${command}.json`, import.meta.url), 'utf8');
  return { ...JSON.parse(golden), votes: [] };
}

const eightLongRuns = Array.from({ length: 8 }, () => ({ lane: 'long', since: 0 }) as const);

test.each([
  'backup-run',
  'ct-recover',
  'person-remove',
  'replication-disable',
  'snapshot-create',
  'snapshot-keep',
  'ssh-revoke',
  'ssh-sync',
])('%s waits neither for node maintenance nor for a place among long runs', (command) => {
  const request = requestFor(command);
  expect([isUrgent(request), fullLaneNote(runLaneOf(request), eightLongRuns, 0)]).toEqual([true, undefined]);
});

test.each(['ct-create', 'ct-destroy', 'snapshot-delete', 'snapshot-rollback'])('%s waits for its turn', (command) => {
  expect(isUrgent(requestFor(command))).toBe(false);
});
