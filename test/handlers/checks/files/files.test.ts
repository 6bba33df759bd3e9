import { describe, expect, test } from 'vitest';
import { findIndirectAccessFiles } from '../../../../handlers/checks/files/access-files.ts';
import { readFileMoves } from '../../../../handlers/checks/files/file-moves.ts';
import { findIndirectAccessFilesInVm } from '../../../../handlers/checks/files/vm-access-files.ts';
import type { PlanChange } from '../../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../../src/core/changes/check.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import type { NodeReader } from '../../../../src/core/node-program/nodes.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { nodeProgramStep } from '../../../../src/core/operations/node-verb.ts';
import type { PlannedStep } from '../../../../src/core/plans/plan.ts';
import { restoreFile, stop, undoFile } from '../sample-changes.ts';
import { failure, planWith } from '../../../support/commands/scenario.ts';

/** What the checks of restored files read about them. */

const guest = { node: 'ovh1', vmid: 103 } as Guest;

describe('the search for keys under other names', () => {
  async function search(shown: Record<string, object>) {
    const asked: string[] = [];
    const show = async (_node: string, _vmid: number, { path }: { path: string }) => {
      asked.push(path);
      return shown[path] ?? failure('not-found');
    };
    const nodes = { show, folderContents: async () => failure('not-found') } as unknown as NodeReader;
    const patterns = await findIndirectAccessFiles(guest, nodes);
    return { asked: asked.toSorted(), patterns, finds: (path: string) => patterns.some((one) => one.test(path)) };
  }
  const sshd = (text: string) => search({ '/etc/ssh/sshd_config': { text } });

  test('asks once for each home of an account with a shell, and finds nothing without a link', async () => {
    const text = 'a:x:5:5::/a:/bin/sh\nb:x:6:6::/a:/bin/sh\nc:x:7:7:::/bin/sh\nd:x:8:8::/d\n';
    const { asked, patterns } = await search({ '/etc/passwd': { text }, '/a/.ssh/authorized_keys': {} });
    expect(asked).toEqual(['/a/.ssh/authorized_keys', '/etc/passwd', '/etc/ssh/sshd_config', '/etc/ssh/sshd_config.d']);
    expect(patterns).toEqual([]);
  });

  test('finds the linked keys of the last of many accounts', async () => {
    const text = Array.from({ length: 30 }, (_, n) => `u${n}:x:5:5::/u${n}:/bin/sh`).join('\n');
    const { finds } = await search({ '/etc/passwd': { text }, '/u29/.ssh/authorized_keys': { target: '/srv/keys' } });
    expect(finds('/srv/keys')).toBe(true);
  });

  test('takes neither blanks nor the equals sign for a path', async () => {
    expect((await sshd('AuthorizedKeysFile  =  /srv/a  /srv/b ')).patterns).toHaveLength(2);
  });

  test('keeps the last line of one file apart from the first of the next', async () => {
    const { finds } = await search({
      '/etc/ssh/sshd_config': { text: 'Port 22' },
      '/etc/ssh/sshd_config.d': { names: [{ name: 'a' }] },
      '/etc/ssh/sshd_config.d/a': { text: 'AuthorizedKeysFile /srv/a' },
    });
    expect(finds('/srv/a')).toBe(true);
  });

  test.each([
    ['/srv/keys%h/a', '/srv/keys/home/bob/a', '/srv/other/home/bob/a'],
    ['/srv/keys/%h/a', '/srv/keys/home/bob/a', '/srv/keys/home/bob/b'],
    ['%h/a', '/home/bob/a', '/home/bob/b'],
    ['/srv/%u/a', '/srv/bob/a', '/srv/b/ob/a'],
    ['/srv/a+(b)', '/srv/a+(b)/c', '/srv/aab'],
  ])('knows that sshd means by %s the file %s, and not %s', async (setting, meant, other) => {
    const { finds } = await sshd(`AuthorizedKeysFile ${setting}`);
    expect([meant, other].map(finds)).toEqual([true, false]);
  });

  test('follows the links below /etc of a VM', async () => {
    const nodes = { show: async () => ({}), folderContents: async () => [{ path: 'sudoers', target: '/srv/a' }] };
    const patterns = await findIndirectAccessFilesInVm(guest, nodes as unknown as NodeReader);
    expect(patterns.map((one) => one.test('/srv/a'))).toEqual([true]);
  });
});

describe('the moves of a file', () => {
  const path = { path: '/srv/a' };
  const versionsOf = ({ path }: { path: string }) =>
    ['v1', 'live'].map((from) => ({ from, mode: `${from} of ${path}` }));

  /** The cluster's lists and the opening of a version fail, so a test notices a question that was not needed. */
  function movesOf(change: PlanChange, { steps = [] as PlannedStep[], nodes = {} } = {}) {
    const owner = { uid: 5, gid: 6, mode: 0o750 };
    const context = {
      ...{ changes: [change], what: 'Not done', guest: () => guest, clock: { now: () => 0 } },
      records: { request: async () => ({ plan: planWith({ steps }), approvedAt: 1000 }) },
      everything: { guests: async () => failure(), summarizeBackupArchive: async () => ({ owner, below: ['b'] }) },
      nodes: {
        versions: async (_node: string, _vmid: number, asked: typeof path) => ({ versions: versionsOf(asked) }),
        openVersion: async () => failure(),
        ...nodes,
      },
    };
    return readFileMoves(context as unknown as CheckContext);
  }

  const start = startStep({ node: 'ovh1', type: 'lxc', vmid: 103, name: '' });
  const backup = { kind: 'backup', node: 'ovh1', storage: 'backups', volid: 'a', pathBase64: '' } as const;

  test('are one for a restore in place: the old version arrives, and the present one goes aside', async () => {
    expect(await movesOf(restoreFile())).toMatchObject([
      { guest, path, arrives: { mode: 'v1 of /srv/a', links: 1 }, aside: { mode: 'live of /srv/a' } },
    ]);
  });

  test('are none for another change, and for the undo of a run that restored no file', async () => {
    expect(await movesOf(stop())).toEqual([]);
    expect(await movesOf(undoFile(), { steps: [start] })).toEqual([]);
  });

  test('of an undo are found behind other steps, with the name from the time of the approval', async () => {
    const call = { cluster: 'off', node: 'ovh1', verb: 'file.restore' };
    const args = { vmid: 103, ...path, from: 'v1', overwrite: true };
    const steps = [start, nodeProgramStep({ ...call, args } as never, { name: '', says: '' })];
    expect(await movesOf(undoFile(), { steps })).toMatchObject([
      { path, arrives: { mode: 'live of /srv/a.before-restore-19700101T000001Z' }, aside: { mode: 'live of /srv/a' } },
    ]);
    expect(await movesOf(stop(), { steps })).toEqual([]);
  });

  test.each([
    [undefined, { type: 'directory', uid: 5, gid: 6, mode: '0750' }],
    [
      { size: 1, mtime: 0, uid: 7, gid: 8, mode: 0o44 },
      { type: 'file', uid: 7, gid: 8, mode: '0044' },
    ],
  ])('take from a backup with the file %j what arrives', async (file, arrives) => {
    expect(await movesOf(restoreFile({ from: { ...backup, file } }))).toMatchObject([{ arrives }]);
  });

  test('have the node of the guest open a version', async () => {
    const versions = async () => ({ versions: [], unopened: [{ from: 'v1' }] });
    const openVersion = async (...asked: unknown[]) => ({ versions: [{ from: 'v1', asked }] });
    expect(await movesOf(restoreFile(), { nodes: { versions, openVersion } })).toMatchObject([
      { arrives: { asked: ['ovh1', 103, path, 'v1'] } },
    ]);
  });
});
