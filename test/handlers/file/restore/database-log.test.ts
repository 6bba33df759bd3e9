import { expect, test } from 'vitest';
import { fail } from '../../../../src/core/failure.ts';
import type { FilePath } from '../../../../src/core/node-program/nodes.ts';
import type { NodeCall } from '../../../../src/core/plans/plan.ts';
import { silent } from '../../../support/commands/outcomes.ts';
import {
  LIVE,
  listingOf,
  mounted,
  old,
  onServer,
  PATH,
  pbsName,
  planRestore,
  REPLACE,
  type Scenario,
  unopened,
  VZDUMP,
  VZDUMP_NAME,
} from '../scenario.ts';
import { VM, withBackup } from '../vm/vm-scenario.ts';

const PAGE = { size: 4096 };
const isLog = (path: FilePath) => 'path' in path && path.path !== PATH;

/** The database is in every version. Its log is in those that `holders` name: `live`, `old`, `ovh3:old` or a volid. */
function logIn(holders: readonly string[], more: Scenario = {}, suffix = '-wal'): Scenario {
  const lists = (node: string, path: FilePath, names: readonly string[]) => {
    const all = names.map((from) => (from === 'live' ? LIVE : old({ ...PAGE, from, guid: node })));
    if (!isLog(path)) return listingOf(all, more.listing);
    const held = all.filter(({ from }) => holders.includes(node === 'ovh1' ? from : `${node}:${from}`));
    return listingOf('path' in path && path.path === PATH + suffix ? held : [], more.listing);
  };
  const nodes: Scenario['nodes'] = {
    versions: async (node, _vmid, path) => lists(node, path, more.listing?.unopened ? ['live'] : ['live', 'old']),
    openVersion: async (node, _vmid, path, from) => lists(node, path, ['live', from]),
    ...more.nodes,
  };
  return { ...more, typed: { ...REPLACE, ...more.typed }, nodes };
}
const dangerOf = async (scenario: Scenario) =>
  (await planRestore(scenario)).risks.find(({ code }) => code === 'database-log');

const SAVED = `incomplete without SQLite's log ${PATH}-wal`;
const fromDump = { backups: [VZDUMP], typed: { from: VZDUMP_NAME } };
const backupFiles = { [onServer(24).volid]: { [PATH]: { text: 'x'.repeat(512) }, [`${PATH}-wal`]: { text: 'log' } } };

const stepsOf = async (scenario: Scenario) =>
  (await planRestore(scenario)).steps.map(({ call, undo }) => {
    const { path, run } = (call as NodeCall<'file.restore'>).args;
    return [path, run, (undo![0]!.call as NodeCall<'file.undo'>).args.run].join(' ');
  });
const BOTH = [`${PATH} {run} {run}`, `${PATH}-wal {run}-log {run}-log`];

test.each<[string, Scenario]>([
  ['a snapshot', logIn(['old'])],
  ['a snapshot that must be opened', logIn(['old'], { listing: { unopened: [unopened('old', 5)] } })],
  ['a replica', logIn(['ovh3:old'], { typed: { from: 'ovh3:old' } })],
  ['a vzdump file', logIn([VZDUMP.volid], fromDump)],
  ['a Backup Server', logIn([], { backups: [onServer(24)], world: { backupFiles }, typed: { from: pbsName(24) } })],
  ['a snapshot, in place of a log that no program has open', logIn(['live', 'old'])],
])('a database comes with its log from %s, and each can be undone', async (_, scenario) => {
  expect(await stepsOf(scenario)).toEqual(BOTH);
});

test.each([
  ['no', true],
  ['yes', undefined],
])(
  'with overwrite:%s, the log completes its database, under the name at which SQLite finds it',
  async (overwrite, asLog) => {
    const { risks, steps } = await planRestore(logIn(['old'], { typed: { overwrite } }));
    const ofSteps = steps.map(({ call, secures }) => [secures, (call as NodeCall<'file.restore'>).args.asLog]);
    expect(ofSteps).toEqual([
      [undefined, undefined],
      [true, asLog],
    ]);
    expect(risks.map(({ code }) => code)).not.toContain('database-log');
  },
);

const withoutLogCopies = async ({ args }: NodeCall) =>
  'asLog' in args ? fail('refused', { what: '', why: 'its program is too old', next: '' }) : null;

test.each<[string, Scenario, string]>([
  ['a current log', logIn(['live'], { typed: { overwrite: 'no' } }), `${PATH}-wal lies beside it now`],
  [
    'a log that its node cannot copy',
    logIn(['old'], { typed: { overwrite: 'no' }, nodes: { dryRun: withoutLogCopies } }),
    SAVED,
  ],
])('the plan of a copy names %s, and offers the folder', async (_, scenario, says) => {
  expect(await dangerOf(scenario)).toMatchObject({
    says: expect.stringContaining(says),
    offers: [{ command: 'file restore', options: { path: '/srv/app', from: 'old', overwrite: 'no' } }],
  });
});

test('a log that a program may have open is not replaced', async () => {
  const versions = async (_node: string, _vmid: number, path: FilePath) =>
    listingOf('path' in path && path.path.endsWith('-journal') ? [] : [LIVE, old(PAGE)]);
  for (const scenario of [logIn([], { nodes: { versions } }), logIn(['live', 'old'], {}, '-journal')])
    await expect(planRestore(scenario)).rejects.toThrow('lies beside it now');
});

test('if the node would refuse the log, the database is not replaced either', async () => {
  const full = { what: '', why: 'the volume is full', next: '' };
  const dryRun = async ({ args }: NodeCall) =>
    'run' in args && args.run !== '{run}' ? fail('conflict', full) : ({} as never);
  await expect(planRestore(logIn(['old'], { nodes: { dryRun } }))).rejects.toMatchObject({
    message: expect.stringContaining('That log cannot be restored: the volume is full'),
    offers: [{ label: 'Restore the whole folder' }],
  });
});

test.each(['-wal', '-journal'])('a database is not replaced under its current %s', async (suffix) => {
  await expect(planRestore(logIn(['live'], {}, suffix))).rejects.toMatchObject({
    failure: { why: expect.stringContaining(`${PATH}${suffix} lies beside it now`) },
    offers: [{ command: 'file restore', options: { path: '/srv/app', from: 'old', overwrite: 'yes' } }],
  });
});

test('a database without a log has no such danger, and one that could not be checked has', async () => {
  expect(await dangerOf(logIn([]))).toBeUndefined();
  const versions = async (_node: string, _vmid: number, path: FilePath) =>
    isLog(path) ? silent() : listingOf([LIVE, old(PAGE)]);
  expect((await dangerOf(logIn([], { nodes: { versions } })))?.says).toContain('could not be checked');
});

test('where the folder cannot be restored, as in a VM, the log comes along, and a current one is moved away', async () => {
  const inVm = withBackup({ ...VM, entry: PAGE });
  const opened = await inVm.reader!.openVmBackup!('', '', '');
  const find = (path: string) => opened.find(path.replace(/-wal$/, ''));
  const vm = logIn([], { ...inVm, reader: { openVmBackup: async () => ({ ...opened, find }) } });
  for (const scenario of [vm, logIn(['old'], mounted({ mountpoint: '/srv/app' }))])
    expect(await stepsOf(scenario)).toEqual(BOTH);
  await expect(planRestore(logIn(['live'], mounted({ mountpoint: '/srv/app' })))).rejects.toMatchObject({
    failure: { next: `stop its program first. Then move ${PATH}-wal away, and restore the file` },
    offers: [],
  });
});
