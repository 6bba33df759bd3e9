import { describe, expect, test } from 'vitest';
import {
  isAnswerQuorate,
  learnFromAnswer,
  PollSchedule,
  pollQuestionsFor,
  UNKNOWN_CLUSTER,
} from '../../../../src/monitoring/polling/poll-schedule.ts';
import { config, seen } from './one-cluster.ts';

const { watch } = config.clusters['off']!;

describe('the calendar', () => {
  const daily = { endpoint: '/a', every: 86_400 };
  const often = { endpoint: '/b', every: 10 };

  test('asks everything first, then each a little before its interval is over', () => {
    const calendar = new PollSchedule(() => 1);
    const names = (now: number) => calendar.takeDue([daily, often], now).map(({ endpoint }) => endpoint);
    expect(names(0)).toEqual(['/a', '/b']);
    expect(names(8_999)).toEqual([]);
    expect(names(9_000)).toEqual(['/b']);
    expect(names(86_400_000)).toEqual(['/a', '/b']);
  });

  test('asks everything again when the clock was put back, and what went away and came again', () => {
    const calendar = new PollSchedule(() => 0);
    calendar.takeDue([daily, often], 1_000_000_000);
    expect(calendar.takeDue([daily, often], 1_000_000_000)).toEqual([]);
    expect(calendar.takeDue([daily, often], 900_000_000)).toEqual([daily, often]);
    expect(calendar.takeDue([often], 900_010_000)).toEqual([often]);
    expect(calendar.takeDue([daily], 900_010_001)).toEqual([daily]);
  });

  test('what is hastened is due at once, what got no answer soon', () => {
    const calendar = new PollSchedule(() => 0);
    calendar.takeDue([daily, often], 0);
    calendar.makeDue((endpoint) => endpoint === '/a');
    expect(calendar.takeDue([daily, often], 1)).toEqual([daily]);
    for (const { endpoint } of [daily, often])
      calendar.noteOutcome({ cluster: 'off', via: 'ovh1', at: 0, endpoint, status: 500 }, 0);
    expect(calendar.takeDue([daily, often], 60_000)).toEqual([daily, often]);
  });
});

describe('what is asked', () => {
  const nodes = [
    { type: 'cluster', quorate: 1 },
    { type: 'node', name: 'ovh1', online: 1 },
    { type: 'node', name: 'ovh2', online: '0' },
  ];
  const storage = (node: string, id: string, shared: unknown) => ({
    type: 'storage',
    node,
    storage: id,
    content: 'backup,iso',
    shared,
    status: 'available',
  });

  test('only nodes that are online are asked, shared storages once', () => {
    let known = learnFromAnswer(UNKNOWN_CLUSTER, seen('/cluster/status', nodes));
    const rows = [storage('ovh1', 'nfs', 1), storage('ovh1', 'local', 0), storage('ovh2', 'nfs', 1), null, 7];
    known = learnFromAnswer(known, seen('/cluster/resources', rows));
    const asked = pollQuestionsFor(known, watch).map(({ endpoint }) => endpoint);
    expect(asked).toContain('/nodes/ovh1/storage/local/content?content=backup');
    expect(asked.filter((endpoint) => endpoint.includes('/storage/nfs/'))).toHaveLength(1);
    expect(asked.filter((endpoint) => endpoint.startsWith('/nodes/ovh2/'))).toEqual([]);
    expect(new Set(asked).size).toBe(asked.length);
  });

  test('rubbish teaches nothing and takes nothing away', () => {
    const known = learnFromAnswer(UNKNOWN_CLUSTER, seen('/cluster/status', nodes));
    for (const data of [undefined, null, 'x', 7, {}, [null], [{ type: 'node' }]])
      expect(learnFromAnswer(known, seen('/cluster/status', data))).toEqual(known);
    expect(learnFromAnswer(known, seen('/cluster/status', undefined, 595))).toEqual(known);
  });

  test('a node says of itself that it has no quorum, as a number and as text', () => {
    expect(isAnswerQuorate(seen('/cluster/status', nodes))).toBe(true);
    expect(isAnswerQuorate(seen('/cluster/status', [{ type: 'cluster', quorate: 0 }]))).toBe(false);
    expect(isAnswerQuorate(seen('/cluster/ha/status/current', [{ type: 'quorum', quorate: '' }]))).toBe(false);
    expect(isAnswerQuorate(seen('/cluster/resources', [{ type: 'quorum', quorate: 0 }]))).toBe(true);
    expect(isAnswerQuorate(seen('/cluster/status', 'html'))).toBe(true);
  });
});
