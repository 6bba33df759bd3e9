import { expect, test } from 'vitest';
import { isKnownToHaveRunThere, readTracesOfOutage } from '../../../../handlers/node/return/traces.ts';
import { type Given, guest, inContext, itsJob, unanswered, world } from '../../../support/commands/scenario.ts';
import { afterFailover, lastRun, taskOf103 } from './failed-over.ts';

const tasks = (...some: ReturnType<typeof taskOf103>[]) => world({ tasks: some });
const remembered = inContext(() => ({ aftermath: async () => ({ vmids: [], copies: [], pausedJobs: ['103-0'] }) }));

// biome-ignore format: this is a table
test.each<[string, 'found' | 'unclear' | 'none', ...Given[]]>([
  ['a disabled job to the node where it last ran', 'found'],
  ['a job that the bot has paused, of a guest that is home', 'found', remembered, guest(103, { node: 'ovh3' })],
  ['a job that somebody else has paused, of such a guest', 'none', guest(103, { node: 'ovh3' })],
  ['an enabled job', 'none', itsJob({ disabled: false })],
  ['a job that is being removed', 'none', itsJob({ removing: 'full' } as never)],
  ['a job to another node', 'none', itsJob({ target: 'ovh4' })],
  ['a job that has run from its present node', 'none', lastRun(5)],
  ['a guest that came from a third node', 'none', tasks(taskOf103('vzstart', 'ovh3'), taskOf103('vzmigrate', 'ovh4', 9))],
  ['no task that says where it came from', 'unclear', tasks()],
  ['a job whose state is not reported', 'unclear', unanswered('replicationState')],
])('%s is a trace of an outage: %s', async (_, expected, ...given) => {
  const { context, way } = await afterFailover(...given);
  const { vmids, unclear } = await readTracesOfOutage('ovh3', way, context);
  expect([vmids.length, unclear.length]).toEqual([Number(expected === 'found'), Number(expected === 'unclear')]);
});

const stopped = guest(103, { status: 'stopped' });

// biome-ignore format: this is a table
test.each<[string, boolean, ...Given[]]>([
  ['runs', true],
  ['is stopped, and has no task there', false, stopped],
  ['was started there', true, stopped, tasks(taskOf103('vzstart', 'ovh1'))],
  ['failed to start there', false, stopped, tasks(taskOf103('vzstart', 'ovh1', 5, 'no bridge'))],
  ['was started there after its last start at home', true, stopped, tasks(taskOf103('vzstart', 'ovh3'), taskOf103('vzstart', 'ovh1', 9))],
  ['has failed over to its home since its start', false, stopped, tasks(taskOf103('vzstart', 'ovh1'), taskOf103('vzstart', 'ovh3', 9))],
  ['has left that node since its start', false, stopped, tasks(taskOf103('vzstart', 'ovh1'), taskOf103('vzmigrate', 'ovh1', 9))],
])('a guest that %s is known to have run on its node: %s', async (_, expected, ...given) => {
  const { context, guest: found } = await afterFailover(...given);
  expect(await isKnownToHaveRunThere(found, 'ovh3', context.everything)).toBe(expected);
});
