import { expect, test } from 'vitest';
import { both, eachTestHasBoth, modes, real, simulator } from '../both.ts';
import { GUEST_IN_CLUSTER } from '../guest-in-cluster.ts';
import { type Call, eachTestHasNode, expectRefusal, link, type Row } from '../scenario.ts';

/** Maintenance mode: the program and the simulator's stand-in of it say the same. */
eachTestHasBoth();

test('a node goes into maintenance and out of it, once each', async () => {
  const on = await modes('node.maintenance', { on: true }, 'probe', 'dry-run', 'run', 'probe', 'run');
  expect(on).toEqual([
    { state: 'absent', evidence: 'maintenance mode of ovh1 is off' },
    { would: [{ command: ['ha-manager', 'crm-command', 'node-maintenance', 'enable', 'ovh1'], stdin: 0 }] },
    { node: 'ovh1', on: true, changed: true },
    { state: 'already', evidence: 'maintenance mode of ovh1 is on' },
    { node: 'ovh1', on: true, changed: false },
  ]);
  expect(await both('node.maintenance', { on: false })).toMatchObject({ changed: true });
  expect(real.read('crm_commands')).toBe('enable-node-maintenance ovh1\ndisable-node-maintenance ovh1\n');
});

test('what the manager of HA has taken up counts', async () => {
  simulator.world.state.ha.manager.requests['ovh1'] = { maintenance: 1 };
  real.write('manager_status', '{"node_request":{"ovh1":{"maintenance":1},"ovh2":{}}}');
  expect(await both('node.maintenance', { on: true }, 'probe')).toMatchObject({ state: 'already' });
  expect(await both('node.maintenance', { on: false })).toMatchObject({ changed: true });
});

test('no other node can be named, and what ha-manager refuses is said', async () => {
  expect(await both('node.maintenance', { on: true, node: 'ovh2' })).toMatchObject({ kind: 'bad-input' });
  expect(await both('node.maintenance', { on: 'yes' })).toMatchObject({ kind: 'bad-input' });
  real.write('no-quorum', '');
  const { error } = (await real.ask('node.maintenance', { on: true })).answer;
  expect(error).toMatchObject({ kind: 'refused', why: expect.stringContaining('no quorum! (exit code 255)') });
});

eachTestHasNode(GUEST_IN_CLUSTER);
const MAINTENANCE: Call = ['node.maintenance', { on: true }];

// biome-ignore format: this is a table
test.each<Row>([
  ['a damaged status of HA is not taken for no maintenance', { manager_status: '{' }, MAINTENANCE, 'unavailable: the status of HA cannot be read'],
  ['a queue of HA that cannot be read is not taken for an empty one', { crm_commands: link('elsewhere') }, MAINTENANCE, 'unavailable: crm_commands cannot be read'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
