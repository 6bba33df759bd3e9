import { describe, expect, test } from 'vitest';
import type { CallResult, ClusterWriter, ProbeAnswer } from '../../../../src/core/cluster/cluster.ts';
import type { SshConnection } from '../../../../src/core/node-program/nodes.ts';
import { nodeProgramStep } from '../../../../src/core/operations/node-verb.ts';
import { recordStep } from '../../../../src/core/operations/record.ts';
import { switchReplicationStep } from '../../../../src/core/operations/replication.ts';
import {
  type Effect,
  fillPlaceholders,
  type Json,
  type NodeCall,
  type PlaceholderValues,
  type Plan,
  type PlannedStep,
  type Probe,
} from '../../../../src/core/plans/plan.ts';
import type { KeptRecord } from '../../../../src/core/store/kept-records.ts';
import type { NewAuditEntry } from '../../../../src/core/store/store.ts';
import { restrictToApprovedPlan } from '../../../../src/runs/writers/approved-writer.ts';
import { routingWriter } from '../../../../src/runs/writers/routing-writer.ts';
import { fakeView, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { argsOfCall, looseCall } from '../../../support/commands/node-run.ts';
import { failureOf } from '../../../support/fakes/failures.ts';

/** A run's hands: which effect goes where, holes filled at any depth, and nothing that the plan does not hold. */

const keys = looseCall({
  cluster: 'lab',
  node: 'pve1',
  verb: 'ct.keys.set',
  args: {
    vmid: 103,
    marker: 'bascule:{run}',
    lines: ['expiry-time="{expiry:3600}" ssh-ed25519 AAAA bascule:{run}'],
    deep: [{ until: '{until:60}', n: 1, yes: true, none: null }],
  },
});
const api = switchReplicationStep('103-0', true);
const node = nodeProgramStep(keys, { name: 'keys', says: 'k' });
const book = recordStep(
  { shelf: 'grants', key: 'off/103/{run}', value: { at: '{stamp}' } },
  { at: 'old' },
  { name: 'book', says: 'b' },
);
const AT = Date.UTC(2026, 10, 21, 0, 31, 52, 999);
const FILLING: PlaceholderValues = { run: 'r1', approvedAt: AT };

function world(steps: readonly PlannedStep[], filling: PlaceholderValues = FILLING) {
  const done: [string, unknown][] = [];
  const shelf = new Map<string, KeptRecord>();
  const audit: NewAuditEntry[] = [];
  const answer = async (where: string, what: unknown): Promise<CallResult> => {
    done.push([where, what]);
    return { says: where };
  };
  const looked = async (where: string, what: unknown): Promise<ProbeAnswer> => {
    done.push([where, what]);
    return { state: 'done', evidence: where };
  };
  const off: ClusterWriter = {
    name: 'off',
    send: (effect) => answer('api', effect),
    followTask: () => Promise.reject(new Error('no task')),
    probe: (probe, trace) => looked('api probe', [probe, trace]),
  };
  const lab = {
    cluster: 'lab',
    writer: {
      send: (call: NodeCall, run: string) => answer(`lab ${run}`, call),
      probe: (call: NodeCall, run: string) => looked(`lab probe ${run}`, call),
    },
  } as unknown as SshConnection;
  const writer = routingWriter(
    { writer: off, observe: () => expect.unreachable(), reader: () => fakeView(fourNodes()) },
    filling.run,
    {
      store: {
        keptRecord: async (name, key) => shelf.get(`${name} ${key}`),
        writeRecord: async (entry, entries) => {
          audit.push(...entries);
          if (entry.value === null) shelf.delete(`${entry.shelf} ${entry.key}`);
          else shelf.set(`${entry.shelf} ${entry.key}`, entry);
        },
      },
      ssh: new Map([['lab', lab]]),
      clock: { now: () => 7, wait: async () => undefined },
    },
  );
  const plan = { cluster: 'off', steps } as unknown as Plan;
  return { writer: restrictToApprovedPlan(writer, plan, filling), done, shelf, audit };
}
const trace = { run: 'r1', intentAt: 5 };

describe('a run’s hands', () => {
  test('give each effect to who can do it, its holes filled at any depth', async () => {
    const { writer, done, shelf, audit } = world([api, node, book]);
    await writer.send(api.call);
    await writer.send(node.call);
    await writer.send(book.call);
    expect(done).toEqual([
      ['api', api.call],
      [
        'lab r1',
        {
          ...keys,
          args: {
            vmid: 103,
            marker: 'bascule:r1',
            lines: ['expiry-time="20261121013152Z" ssh-ed25519 AAAA bascule:r1'],
            deep: [{ until: '20261121T003252Z', n: 1, yes: true, none: null }],
          },
        },
      ],
    ]);
    const entry = { shelf: 'grants', key: 'off/103/r1', value: { at: '20261121T003152Z' }, run: 'r1', at: 7 };
    expect([...shelf.values()]).toEqual([entry]);
    const { run: _run, at: _at, ...body } = entry;
    expect(audit).toEqual([{ at: 7, id: 'r1', kind: 'book', who: 'bot', body }]);
  });

  test('look with the holes filled as they were when it was sent', async () => {
    const { writer, done } = world([api, node, book]);
    await writer.probe(node.probe, trace);
    await writer.probe(api.probe, trace);
    expect(done[0]).toMatchObject(['lab probe r1', { args: { marker: 'bascule:r1' } }]);
    expect(done[1]).toEqual(['api probe', [api.probe, { ...trace, approvedAt: AT }]]);
    expect(await writer.probe(book.probe, trace)).toMatchObject({ state: 'absent' });
    await writer.send(book.call);
    expect(await writer.probe(book.probe, trace)).toMatchObject({ state: 'done' });
    expect(await writer.probe(book.undo![0]!.probe, trace)).toMatchObject({ state: 'absent' });
  });

  // biome-ignore format: this is a table
  const systemError: readonly [string, Effect][] = [
    ['another cluster',          { ...keys, cluster: 'off' }],
    ['another node',             { ...keys, node: 'pve2' }],
    ['another verb',             looseCall({ ...keys, verb: 'ct.user.remove' })],
    ['a line more',              looseCall({ ...keys, args: { ...keys.args, lines: [...(argsOfCall(keys)['lines'] as string[]), 'x'] } })],
    ['a longer lease',           looseCall({ ...keys, args: JSON.parse(JSON.stringify(keys.args).replace('3600', '7200')) as NodeCall['args'] })],
    ['a hole filled by hand',    fillPlaceholders(keys as unknown as Json, FILLING) as unknown as Effect],
    ['more time',                { ...keys, seconds: 3600 }],
    ['another book',             { shelf: 'links', key: 'off/103/{run}', value: { at: '{stamp}' } }],
    ['another entry',            { shelf: 'grants', key: 'off/104/{run}', value: { at: '{stamp}' } }],
    ['another value',            { shelf: 'grants', key: 'off/103/{run}', value: { at: '{stamp}', sudo: true } }],
    ['the end of an entry',      { shelf: 'grants', key: 'off/103/{run}', value: null }],
  ];
  test.each(systemError)('do nothing of %s', async (_what, effect) => {
    const { writer, done, shelf } = world([api, node, book]);
    expect(await failureOf(writer.send(effect))).toMatchObject({
      kind: 'internal',
      sent: 'no',
      why: 'the approved plan does not hold this call',
    });
    expect([done, shelf.size]).toEqual([[], 0]);
  });

  test('do nothing that counts from an approval in a run that has none', async () => {
    const { writer, done, shelf } = world([api, node, book], { run: 'r1' });
    for (const failing of [writer.send(node.call), writer.send(book.call), writer.probe(node.probe, trace)])
      expect(await failureOf(failing)).toMatchObject({ kind: 'internal', sent: 'no' });
    expect([done, shelf.size]).toEqual([[], 0]);
    await writer.send(api.call);
    expect(done).toHaveLength(1);
  });

  test('say so where there is no SSH access', async () => {
    const { writer } = world([nodeProgramStep({ ...keys, cluster: 'off' }, { name: 'k', says: 'k' })]);
    const failure = await failureOf(writer.send({ ...keys, cluster: 'off' }));
    expect(failure).toMatchObject({
      kind: 'unavailable',
      sent: 'no',
      why: 'the bot has no node account in off',
    });
  });
});

describe('an entry of a book', () => {
  const write = (value: Json) => ({ shelf: 'links', key: 'a', value });
  const step = (value: Json) => recordStep(write(value), null, { name: 's', says: 's' });
  const entry = (value: Json, run: string): KeptRecord => ({ shelf: 'links', key: 'a', value, run, at: 1 });

  // biome-ignore format: this is a table
  const cases: readonly [string, KeptRecord | undefined, Json, CallResult, ProbeAnswer['state'], string | undefined][] = [
    //                              there before        wanted      what it says                                before      whose after
    ['that is not there',           undefined,          { a: 1 },   { says: 'noted' },                          'absent',   'r1'],
    ['that says something else',    entry({}, 'r0'),    { a: 1 },   { says: 'noted' },                          'absent',   'r1'],
    ['that is so already',          entry({ a: 1 }, 'r0'), { a: 1 }, { says: 'noted by run r0', already: true }, 'already', 'r0'],
    ['that this run wrote',         entry({ a: 1 }, 'r1'), { a: 1 }, { says: 'noted' },                         'done',     'r1'],
    ['that shall go',               entry({}, 'r0'),    null,       { says: 'entry removed' },                  'absent',   undefined],
    ['that shall go and is gone',   undefined,          null,       { says: 'there was no entry', already: true }, 'done',  undefined],
  ];
  test.each(cases)('%s', async (_what, before, value, says, state, after) => {
    const { writer, shelf } = world([step(value)]);
    if (before) shelf.set('links a', before);
    const probe: Probe = { kind: 'book', call: write(value) };
    expect((await writer.probe(probe, trace)).state).toBe(state);
    expect(await writer.send(write(value))).toEqual(says);
    expect(shelf.get('links a')?.run).toBe(after);
  });

  test('is the same whatever the order of its keys', async () => {
    const { writer, shelf } = world([step({ a: 1, b: [{ c: 2, d: 3 }] })]);
    shelf.set('links a', entry({ b: [{ d: 3, c: 2 }], a: 1 }, 'r1'));
    expect(await writer.probe({ kind: 'book', call: write({ a: 1, b: [{ c: 2, d: 3 }] }) }, trace)).toMatchObject({
      state: 'done',
    });
  });
});
