import { expect, test } from 'vitest';
import type { Simulator } from '../../../adapters/simulator/index.ts';
import { followAudit, fourNodesTour } from '../../../src/cli/demo-guide.ts';
import type { AuditEntry } from '../../../src/core/plans/request.ts';

const done = (command: string, vmid: number) => [
  { id: command, kind: 'request', body: { command, vmid } },
  { id: command, kind: 'outcome', body: { state: 'done' } },
];
const STATUS = { id: 'read', kind: 'read', body: { command: 'cluster status' } };

test.each([
  ['Replicate off-query', done('replication add', 102), true],
  ['Replicate off-query', done('replication add', 110), false],
  ['Look at the status', [STATUS], false],
  ['Look at the status', [STATUS, ...done('ha set', 201)], false],
  ['Look at the status', [...done('ha set', 201), STATUS], true],
])('the step "%s" is ticked only by its own deed (%#)', async (title, entries, isTicked) => {
  const log = entries.map((entry, index) => ({ ...entry, seq: index + 1 })) as unknown as AuditEntry[];
  const audit = followAudit({ auditFrom: async (seq: number) => log.slice(seq) } as Parameters<typeof followAudit>[0]);
  const step = fourNodesTour({} as Simulator, audit).find((one) => one.title.startsWith(title))!;
  expect(await step.happened()).toBe(isTicked);
});

test.each([
  ['runs', { powered: true }, false],
  ['reboots for an update', { powered: false, isGoingDown: true }, false],
  ['has lost its power', { powered: false }, true],
])('the steps of the failover are ticked only by a failure: ovh2 %s', async (_, node, isTicked) => {
  const world = { node: () => node, guest: () => ({ node: 'ovh3', running: true }) };
  const steps = fourNodesTour({ world } as never, {} as never).filter(({ title }) =>
    /^(Turn off|Wait until HA)/.test(title),
  );
  expect(await Promise.all(steps.map((step) => step.happened()))).toEqual([isTicked, isTicked]);
});
