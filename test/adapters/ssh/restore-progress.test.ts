import { describe, expect, test } from 'vitest';
import { restoreTempFolder } from '../../../adapters/ssh/restore-progress.ts';
import { nodeWriter } from '../../../adapters/ssh/writer.ts';
import { Failed, failure } from '../../../src/core/failure.ts';
import type { Json } from '../../../src/core/plans/plan.ts';
import { nodeCall as call, type LooseArgs } from '../../support/commands/node-run.ts';
import { turnedClock } from '../../support/fakes/ssh-client.ts';
import { sshOf } from './scripted-transport.ts';

describe('a restore that takes long', () => {
  const args = { run: 'r1', path: '/var/lib/db', from: 's1', overwrite: true, stamp: '20261121T003152Z' };
  const restored = { restored: '/var/lib/db', kept: null, changed: true, undoUntil: 1 };

  test('is looked at where the helper copies to, by path or by bytes', () => {
    // Bascule::Files::Restore: .restore-STAMP- and 8 digits of the SHA-256 of "RUN STAMP".
    const name = '.restore-20261121T003152Z-377ed3b7';
    const decoded = (of: LooseArgs) =>
      Buffer.from(String(restoreTempFolder(of)?.['pathBase64']), 'base64').toString('latin1');
    expect(decoded(args)).toBe(`/var/lib/${name}`);
    expect(decoded({ ...args, path: '/x' })).toBe(`/${name}`);
    const { path: _path, ...rest } = args;
    expect(decoded({ ...rest, pathBase64: Buffer.from('/a\xff/b', 'latin1').toString('base64') })).toBe(
      `/a\xff/${name}`,
    );
    expect(restoreTempFolder(rest)).toBeUndefined();
  });

  test('tells every two seconds how far it has come, until it is done', async () => {
    const clock = turnedClock();
    const done = Promise.withResolvers<Json>();
    const missing = new Failed(failure('not-found', { what: 'w', why: 'y', next: 'n', sent: 'refused' }));
    const weights: (Json | Failed)[] = [
      missing,
      { entries: 12_000, bytes: 325_058_560, complete: true },
      { entries: 12_000, bytes: 325_058_560, complete: true },
      { entries: 500_000, bytes: 2_147_483_648, complete: false },
    ];
    const shell = sshOf(async ({ verb }) => {
      if (verb === 'file.restore') return done.promise;
      const next = weights.shift();
      if (next instanceof Failed) throw next;
      return next ?? null;
    });
    const log: string[] = [];
    const writer = nodeWriter(shell, 'off', clock);
    const sent = writer.send(call('file.restore', args, { seconds: 1800 }), 'r1', (line) => log.push(line));
    for (let n = 0; n < 4; n += 1) {
      await expect.poll(() => clock.pending()).toEqual([2000]);
      clock.pass(2000);
    }
    await expect
      .poll(() => log)
      .toEqual(['12,000 entries, 310 MiB so far', 'more than 500,000 entries, 2,048 MiB so far']);
    done.resolve(restored);
    expect((await sent).result).toMatchObject({ restored: '/var/lib/db' });
    expect(clock.pending()).toEqual([]);
    expect(weights).toEqual([]);
  });

  test('does not fail because nobody may look, and says so once', async () => {
    const clock = turnedClock();
    const done = Promise.withResolvers<Json>();
    const forbidden = failure('forbidden', { what: 'w', why: 'this node does not allow file.stat', next: 'n' });
    const shell = sshOf(async ({ verb }) => {
      if (verb === 'file.restore') return done.promise;
      throw new Failed(forbidden);
    });
    const log: string[] = [];
    const sent = nodeWriter(shell, 'off', clock).send(call('file.restore', args), 'r1', (line) => log.push(line));
    await expect.poll(() => clock.pending()).toEqual([2000]);
    clock.pass(2000);
    await expect.poll(() => log).toEqual(['how far it has come cannot be told: this node does not allow file.stat']);
    expect(clock.pending()).toEqual([]);
    done.resolve(restored);
    await sent;
  });
});
