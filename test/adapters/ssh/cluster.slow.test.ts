import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { connectNodes } from '../../../adapters/ssh/cluster.ts';
import type { Failed } from '../../../src/core/failure.ts';
import type { NodeProgramTransport } from '../../../src/core/node-program/nodes.ts';
import type { Json } from '../../../src/core/plans/plan.ts';
import { JumpingClock } from '../../src/runs/scripted.ts';
import { nodeCall as call } from '../../support/commands/node-run.ts';

const clock = new JumpingClock();

describe('a node that answers anything at all', () => {
  const anything = fc.oneof(
    fc.jsonValue(),
    fc.record({
      changed: fc.jsonValue(),
      made: fc.boolean(),
      lines: fc.oneof(fc.integer(), fc.double(), fc.array(fc.string())),
      exit: fc.oneof(fc.integer(), fc.string()),
      stdout: fc.oneof(fc.jsonValue(), fc.record({ text: fc.string(), bytes: fc.nat(), cut: fc.boolean() })),
      stderr: fc.jsonValue(),
      restored: fc.oneof(fc.string(), fc.integer()),
      undoUntil: fc.jsonValue(),
      versions: fc.jsonValue(),
      state: fc.oneof(fc.constantFrom('done', 'already', 'absent', 'partial', 'unknown', 'undone'), fc.jsonValue()),
      evidence: fc.oneof(fc.string(), fc.integer()),
    }),
  );
  const CHANGES = [
    'ct.user.ensure',
    'ct.user.remove',
    'ct.keys.set',
    'jump.keys.set',
    'ct.features',
    'ct.unlock',
    'ct.script',
    'file.restore',
    'file.undo',
    'file.unpack',
  ];
  const answering = (answer: Json): NodeProgramTransport => ({
    pull: () => new Blob([]).stream(),
    has: () => true,
    ask: async () => answer,
    hello: () => Promise.reject(new Error('nobody greets here')),
    close: async () => undefined,
  });

  test('is told as a doubt or a refusal, and no probe believes it', async () => {
    await fc.assert(
      fc.asyncProperty(anything, fc.constantFrom(...CHANGES), async (answer, verb) => {
        const { writer } = connectNodes('off', answering(answer as Json), clock);
        const sent = await writer.send(call(verb, {}), 'r1').catch((error: unknown) => error);
        if (sent instanceof Error) expect((sent as Failed).failure?.sent).toMatch(/^(unknown|refused)$/);
        const seen = await writer.probe(call(verb, {}), 'r1');
        const state = (answer as { state?: unknown } | null)?.state;
        const { evidence } = seen;
        if (seen.state !== 'unknown') expect(state).toBe(seen.state);
        expect([evidence.length <= 500, /[\n\u202e\u0000]/.test(evidence)]).toEqual([true, false]);
      }),
      { numRuns: 400 },
    );
  });

  test('and tells of a time no calendar has is not believed either', async () => {
    const told = { changed: true, restored: '/etc/hosts', kept: null, undoUntil: 1e300 };
    const { writer } = connectNodes('off', answering(told), clock);
    await expect(writer.send(call('file.restore', {}), 'r1')).rejects.toMatchObject({ failure: { sent: 'unknown' } });
  });

  test('is told as unavailable by every look', async () => {
    const path = { path: '/etc/hosts' };
    await fc.assert(
      fc.asyncProperty(anything, async (answer) => {
        const { reader } = connectNodes('off', answering(answer as Json), clock);
        for (const look of [
          () => reader.zfsSnapshots('ovh1', 103),
          () => reader.users('ovh1', 103),
          () => reader.quorumFacts('ovh1'),
          () => reader.versions('ovh1', 103, path),
          () => reader.stat('ovh1', 103, path, 'live'),
          () => reader.show('ovh1', 103, path, 'live'),
        ]) {
          const seen = await look().catch((error: unknown) => error);
          expect((seen as Failed).failure?.kind).toBe('unavailable');
        }
      }),
      { numRuns: 200 },
    );
  });
});
