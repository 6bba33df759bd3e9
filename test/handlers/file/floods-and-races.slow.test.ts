import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { labelContents, thinOutVersions } from '../../../handlers/file/versions/version.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

/** Files and versions of them whose owner or node means harm. */

test('a node that tells of a hundred thousand versions holds nobody up', () => {
  const versions = Array.from({ length: 100_000 }, (_, n) => ({
    name: `s${n}`,
    source: 'snapshot' as const,
    node: 'ovh1',
    from: `s${n}`,
    kind: 'snapshot',
    taken: n,
    type: 'file',
    identity: `i${n >> 1}`,
    sha256: `h${(n + 1) >> 1}`,
  }));
  // Each is like the next by one of its two names, but two hashes are never one content.
  const marks = labelContents(versions);
  expect(new Set(marks).size).toBe(50_001);
  const alike = labelContents(versions.map((version) => ({ ...version, sha256: 'h' })));
  expect(thinOutVersions(alike, 24)).toMatchObject({ alike: 100_000 - 24 });
});

describe('while a restore is under way', () => {
  const OLD = 'manual-by-admin';
  const CONF = 'etc/nginx/nginx.conf';
  let world: World;
  afterEach(() => world?.close());
  const open = async (): Promise<World> => {
    world = await openWorld({ ssh: true, simulator: { speed: 0, past: true } });
    return world;
  };
  const text = () => readFileSync(join(world.simulator.files(103), CONF), 'utf8');

  /** Just after the bot has written down that it will restore. */
  function whenBegun(work: () => void): void {
    const { store } = world;
    const write = store.writeStep.bind(store);
    store.writeStep = async (step, audit) => {
      await write(step, audit);
      if (step.name === 'restore' && step.state === 'intent' && step.sent === 1) work();
    };
  }

  test('a snapshot that is replaced by a namesake is not what comes back', async () => {
    const { oscar, nina, simulator } = await open();
    const before = text();
    await oscar.says(`file restore vmid:103 path:/${CONF} from:${OLD} overwrite:yes`);
    await oscar.seesRequest('This replaces the current');
    whenBegun(() => {
      const snapshot = simulator.disks.root(simulator.world.guest(103)!).snapshot(OLD)!;
      Object.assign(snapshot, { guid: '4711' });
    });
    await nina.clicks('Approve', 'restore');
    expect((await world.becomes('failed', 'file restore')).note).toContain('is another one now (guid 4711)');
    expect(text()).toBe(before);
    await oscar.reads(
      'FAILED: replace /etc/nginx/nginx.conf',
      'Next: list the versions again',
      'There is nothing to clean up',
    );
  });

  test('a helper that is replaced is asked for nothing more, and the run says what it knows', async () => {
    const { oscar, nina, simulator } = await open();
    await oscar.says(`file restore vmid:103 path:/${CONF} from:${OLD} overwrite:yes`);
    await oscar.seesRequest('This replaces the current');
    simulator.onSsh({ verb: 'file.restore', mode: 'run' }, { kind: 'lose-answer' });
    whenBegun(() => {
      simulator.nodeProgram('ovh2').sha256 = 'f'.repeat(64);
    });
    await nina.clicks('Approve', 'restore');
    const run = await world.becomes('in-doubt', 'file restore');
    expect(run.left.join('\n')).toContain('is not the expected program');
    expect(run.left).toContain(`ssh root@ovh2 journalctl -t bascule-node -g ${run.id}`);
    const calls = simulator.sshCalls.filter(({ node }) => node === 'ovh2').map(({ request }) => request);
    const since = calls
      .slice(calls.findIndex((call) => call?.id === run.id))
      .map((call) => `${call?.verb} ${call?.mode}`);
    expect(since.filter((one) => one.startsWith('file.restore'))).toEqual(['file.restore run']);
    // How far it has come may still be asked where the restore itself went; a new connection begins with hello.
    expect(new Set(since.slice(since.indexOf('hello run')))).toEqual(new Set(['hello run']));
  });
});
