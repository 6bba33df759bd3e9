import { beforeEach, describe, expect, test } from 'vitest';
import { allow, alone, both, eachTestHasBoth, modes, real, simulator } from '../both.ts';
import { GUEST_IN_CLUSTER, marker, vmid } from '../guest-in-cluster.ts';
import { type Call, eachTestHasNode, expectRefusal, type Given, type Row } from '../scenario.ts';

/** HA: the program and the simulator's stand-in of it say the same, and leave the same behind. */
describe('on a node that has a twin', () => {
  eachTestHasBoth();
  // What the demo has is not on the small node.
  beforeEach(() => {
    for (const all of [simulator.world.state.ha.resources, simulator.world.state.ha.rules]) all.clear();
  });

  const ct = { vmid: 103, type: 'ct' };

  test('a guest comes under HA once, is changed, and leaves', async () => {
    const args = { ...ct, state: 'started', marker, failback: false };
    const added = await modes('ha.add', args, 'probe', 'dry-run', 'run', 'probe', 'run');
    expect(added).toEqual([
      { state: 'absent', evidence: 'HA has no ct:103' },
      {
        would: [
          {
            command: ['ha-manager', 'add', 'ct:103', '--failback', '0', '--state', 'started', '--comment', marker],
            stdin: 0,
          },
        ],
      },
      { id: 'ct:103', changed: true },
      { state: 'done', evidence: 'ct:103 is so' },
      { id: 'ct:103', changed: false },
    ]);
    expect(real.read('ha/resources.cfg')).toBe(`ct: 103\n\tcomment ${marker}\n\tfailback 0\n\tstate started\n\n`);
    expect(await both('ha.add', { ...args, state: 'stopped' })).toMatchObject({ kind: 'conflict' });
    const set = await modes('ha.set', { ...ct, state: 'stopped' }, 'probe', 'run', 'probe', 'run');
    expect(set.map(({ state, changed }) => state ?? changed)).toEqual(['absent', true, 'already', false]);
    const removed = await modes('ha.remove', ct, 'probe', 'run', 'probe', 'run');
    expect(removed.map(({ state, changed }) => state ?? changed)).toEqual(['absent', true, 'already', false]);
    expect(await both('ha.set', { ...ct, state: 'started' })).toMatchObject({ kind: 'not-found' });
  });

  test('a rule is set as a whole, however its lists are ordered, and goes with its last guest', async () => {
    await both('ha.add', { ...ct, state: 'started', marker });
    const rule = { rule: 'home-103', guests: ['ct:103'], nodes: 'ovh1:2,ovh3:1', strict: true };
    const made = await modes('ha.rule', rule, 'probe', 'run', 'probe');
    expect(made.map(({ state, changed }) => state ?? changed)).toEqual(['absent', true, 'already']);
    expect(await both('ha.rule', { ...rule, nodes: 'ovh3:1,ovh1:2' })).toMatchObject({ changed: false });
    expect(await both('ha.rule', { ...rule, strict: false })).toMatchObject({ changed: true });
    expect(await both('ha.rule', { rule: 'home-103', guests: [] })).toMatchObject({ changed: true });
    expect(await both('ha.rule', { rule: 'home-103', guests: [] }, 'probe')).toMatchObject({ state: 'already' });
  });

  test.for([
    ['positive', 'already', { changed: false }],
    ['negative', 'absent', { kind: 'conflict' }],
  ] as const)('a %s rule with the wanted nodes is reported as %s', async ([affinity, state, answer]) => {
    const rule = { rule: 'web', guests: ['ct:103'], nodes: 'ovh1', strict: true };
    await both('ha.rule', rule);
    real.write('ha/rules.cfg', `${real.read('ha/rules.cfg').trim()}\n\taffinity ${affinity}\n`);
    Object.assign(simulator.world.state.ha.rules.get('web')!, { affinity });
    expect(await modes('ha.rule', rule, 'probe', 'run')).toMatchObject([{ state }, answer]);
  });

  test('the load balancer may move a guest until that is switched off', async () => {
    await both('ha.add', { ...ct, state: 'started', marker });
    expect(await both('ha.set', { ...ct, rebalance: true })).toMatchObject({ changed: false });
    const off = await modes('ha.set', { ...ct, rebalance: false }, 'probe', 'run', 'probe', 'run');
    expect(off.map(({ state, changed }) => state ?? changed)).toEqual(['absent', true, 'already', false]);
    expect(real.read('ha/resources.cfg')).toContain('\tauto-rebalance 0\n');
    expect(await both('ha.set', { ...ct, rebalance: true })).toMatchObject({ changed: true });
  });

  test('a group is made, changed, taken by a guest, and removed', async () => {
    const group = { group: 'home', nodes: 'ovh1:2,ovh3:1', strict: true, failback: false };
    expect((await modes('ha.group', group, 'run', 'probe', 'run')).map((each) => each.state ?? each.changed)).toEqual([
      true,
      'already',
      false,
    ]);
    await both('ha.add', { ...ct, state: 'started', marker, group: 'home' });
    expect(await both('ha.set', { ...ct, group: '' }, 'dry-run')).toEqual({
      would: [{ command: ['ha-manager', 'set', 'ct:103', '--delete', 'group'], stdin: 0 }],
    });
    await both('ha.set', { ...ct, group: '' });
    expect(await both('ha.group', { group: 'home' })).toMatchObject({ changed: true });
  });

  test('guests that the node does not allow keep their rule and group', async () => {
    allow({ vmids: [103, 104] });
    await alone('ha.add', { ...ct, state: 'started', marker });
    await alone('ha.rule', { rule: 'web', guests: ['ct:103', 'ct:104'], nodes: 'ovh1', strict: false });
    allow({ vmids: [103] });
    const rule = { rule: 'web', nodes: 'ovh1', strict: false };
    expect(await alone('ha.rule', { ...rule, guests: ['ct:103', 'ct:104'], nodes: 'ovh2' })).toMatchObject({
      kind: 'forbidden',
      why: 'this node does not allow guest 104, which is in it',
    });
    expect(await alone('ha.rule', { ...rule, guests: ['ct:103'] })).toMatchObject({ kind: 'forbidden' });
    expect(await alone('ha.rule', { ...rule, guests: ['ct:104'] })).toMatchObject({ changed: true });
    expect(await alone('ha.add', { vmid: 104, type: 'ct', state: 'started', marker })).toMatchObject({
      kind: 'forbidden',
    });
  });

  test('what is not a guest, state, name or node is refused', async () => {
    for (const wrong of [{ type: 'lxc' }, { state: 'on' }, { group: '-x' }, { failback: 1 }, { rebalance: '0' }])
      expect(await alone('ha.set', { ...ct, ...wrong })).toMatchObject({ kind: 'bad-input' });
    expect(await alone('ha.set', ct)).toMatchObject({ kind: 'bad-input' });
    for (const nodes of ['', 'ovh1,', 'ovh1 --force', '-x', 'ovh1:1000'])
      expect(await alone('ha.rule', { rule: 'home', guests: ['ct:103'], nodes, strict: true })).toMatchObject({
        kind: 'bad-input',
      });
    expect(await alone('ha.rule', { rule: 'home', guests: ['ct:103'] })).toMatchObject({ kind: 'bad-input' });
  });
});

describe('guards', () => {
  eachTestHasNode(GUEST_IN_CLUSTER);
  const SET_RULE: Call = ['ha.rule', { rule: 'web', guests: ['ct:103'], nodes: 'ovh1', strict: true }];
  const haRule = (type: string, affinity: string): Given => ({
    'ha/rules.cfg': `${type}: web\n\taffinity ${affinity}\n\tnodes ovh3\n\tresources ct:103\n`,
  });

  // biome-ignore format: this is a table
  test.each<Row>([
    ['a guest that HA refuses is not reported as added', { 'no-quorum': '' }, ['ha.add', { vmid, type: 'ct', state: 'started', marker }], 'refused: no quorum'],
    ['a rule that lists the nodes to avoid does not get the nodes to prefer', haRule('node-affinity', 'negative'), SET_RULE, 'conflict: not a rule of preferred nodes'],
    ['a rule that lists the nodes to avoid is not removed', haRule('node-affinity', 'negative'), ['ha.rule', { rule: 'web', guests: [] }], 'conflict: not a rule of preferred nodes'],
    ['a rule of an unknown affinity is not changed', haRule('node-affinity', 'weighted'), SET_RULE, 'conflict: not a rule of preferred nodes'],
    ['a rule that keeps guests together is not removed', haRule('resource-affinity', 'positive'), ['ha.rule', { rule: 'web', guests: [] }], 'conflict: not a rule of preferred nodes'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
});
