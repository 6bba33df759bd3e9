import { describe, expect, test } from 'vitest';
import { readFileMoves } from '../../../../handlers/checks/files/file-moves.ts';
import type { PlanChange } from '../../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../../src/core/changes/check.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { nodeProgramStep } from '../../../../src/core/operations/node-verb.ts';
import type { PlannedStep } from '../../../../src/core/plans/plan.ts';
import { failure, planWith } from '../../../support/commands/scenario.ts';
import { restoreFile, stop, undoFile } from '../sample-changes.ts';

const guest = { node: 'ovh1', vmid: 103 } as Guest;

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
