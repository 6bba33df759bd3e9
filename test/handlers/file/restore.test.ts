import { describe, expect, test } from 'vitest';
import type { CardWithOffers, ChangeCommand } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { isNodeCall, type Plan, planFingerprint } from '../../../src/core/plans/plan.ts';
import { type Around, answerOf, commandNamed, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { NOW } from '../../support/commands/fake-cluster-reader.ts';
import { filesOn, fileVersion } from '../../support/commands/fake-files.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import { CONF, daily, files, now, replicate, VOLID, withBackups } from '../../support/commands/nginx-conf.ts';
import { argsOfCall } from '../../support/commands/node-run.ts';

describe('file restore', () => {
  const { preview, result } = commandNamed('file restore') as ChangeCommand;
  const restore = (given: Record<string, string> = {}, around: Around = {}, world = withBackups()) =>
    planOf('file restore', { vmid: '103', path: CONF, from: daily.from, ...given }, world, {
      nodes: filesOn(files),
      ...around,
    });
  const refused = (given: Record<string, string>, around: Around = {}, world = withBackups()) =>
    refusalOf('file restore', { vmid: '103', path: CONF, from: daily.from, ...given }, world, {
      nodes: filesOn(files),
      ...around,
    });
  const callOf = (plan: Plan) => {
    const call = plan.steps[0]!.call;
    if (!isNodeCall(call)) throw new Error('no call of a node');
    return call;
  };

  test('goes beside by default, in place when asked, with the risk that needs another’s word', async () => {
    const beside = await restore();
    expect(callOf(beside).args).toEqual({
      vmid: 103,
      run: '{run}',
      path: CONF,
      from: daily.from,
      guid: daily.guid,
      overwrite: false,
      stamp: '{stamp}',
    });
    expect(beside.risks).toEqual([]);
    const over = await restore({ overwrite: 'yes' });
    expect(over.risks.map(({ code }) => code)).toEqual(['overwrites']);
    expect(argsOfCall(callOf(over))['overwrite']).toBe(true);
    expect(over.steps[0]).toMatchObject({
      repeat: 'refused',
      undo: [{ call: { verb: 'file.undo', args: { vmid: 103, run: '{run}' } } }],
    });
  });

  test('of a deleted file goes to its own place unless it is told not to', async () => {
    const around = { nodes: filesOn({ versions: { ovh1: [daily] } }) };
    const plan = await restore({}, around);
    expect([argsOfCall(callOf(plan))['overwrite'], plan.risks]).toEqual([true, []]);
    expect(preview(plan).lines?.[0]).toBe(`${CONF} does not exist now, and will be put back.`);
    expect(argsOfCall(callOf(await restore({ overwrite: 'no' }, around)))['overwrite']).toBe(false);
  });

  test('asks the node what it would do before anybody is asked', async () => {
    const asked: string[] = [];
    await restore({}, { nodes: filesOn(files, asked) });
    expect(asked).toContain('dry-run file.restore ovh1');
    const full = {
      ...filesOn(files),
      dryRun: async () =>
        fail('conflict', { what: 'nothing was restored', why: 'the volume is full', next: 'free some space' }),
    };
    expect(await refused({}, { nodes: full })).toMatchObject({
      kind: 'conflict',
      what: `${CONF} was not restored`,
      why: 'the volume is full',
    });
  });

  test('binds votes to this very snapshot, place and file, and not to ages and clocks', async () => {
    const print = planFingerprint(await restore());
    expect(planFingerprint(await restore({}, { now: NOW + 60_000 }))).toBe(print);
    const other = { versions: { ovh1: [now, fileVersion(daily.from, 35, 'timeout 60;\n', { guid: '1' })] } };
    expect(planFingerprint(await restore({}, { nodes: filesOn(other) }))).not.toBe(print);
    expect(planFingerprint(await restore({ overwrite: 'yes' }))).not.toBe(print);
    // The file there now vanished meanwhile: what was approved as an overwrite is none any more.
    const vanished = { nodes: filesOn({ versions: { ovh1: [daily] } }) };
    expect(planFingerprint(await restore({ overwrite: 'yes' }, vanished))).not.toBe(
      planFingerprint(await restore({ overwrite: 'yes' })),
    );
  });

  test('takes a replica’s version from the same snapshot of its own node', async () => {
    expect(callOf(await restore({ from: `ovh3:${daily.from}` })).args).toMatchObject({
      from: daily.from,
      guid: daily.guid,
    });
  });

  test('of two snapshots of one name brings back the chosen one: that of the replica is not the one at home', async () => {
    const there = fileVersion(daily.from, 30, 'timeout 45;\n', { guid: 'made-on-ovh3' });
    const around = {
      nodes: {
        ...filesOn({ versions: { ovh1: [now, daily], ovh3: [there] } }),
        measureArchive: async () => ({ bytes: 10_240, sha256: 'ab'.repeat(32), sockets: 0 }),
      },
    };
    const ofReplica = callOf(await restore({ from: `ovh3:${daily.from}` }, around));
    expect(ofReplica).toMatchObject({ verb: 'file.unpack', archive: { node: 'ovh3', args: { guid: 'made-on-ovh3' } } });
    const atHome = callOf(await restore({ from: daily.from }, around));
    expect(atHome).toMatchObject({ verb: 'file.restore', args: { from: daily.from, guid: daily.guid } });
  });

  test('of a replica alone is packed there, and unpacked where the container is', async () => {
    const asked: unknown[] = [];
    const sums = { bytes: 10_240, sha256: 'ab'.repeat(32), sockets: 2 };
    const nodes = {
      ...filesOn(files),
      measureArchive: async (...what: unknown[]) => {
        asked.push(what);
        return sums;
      },
    };
    const plan = await restore({ from: 'ovh3:gone', overwrite: 'yes' }, { nodes });
    const of = { vmid: 103, volume: 'local-zfs:subvol-103-disk-0', from: 'gone', guid: expect.any(String), path: CONF };
    expect(asked).toEqual([['ovh3', { ...of, guid: undefined }]]);
    expect(callOf(plan)).toMatchObject({
      node: 'ovh1',
      verb: 'file.unpack',
      args: { vmid: 103, path: CONF, from: 'ovh3:gone', bytes: 10_240, sha256: sums.sha256, overwrite: true },
      archive: { kind: 'node', node: 'ovh3', args: { ...of, bytes: 10_240 } },
    });
    expect(preview(plan).lines).toContainEqual(expect.stringContaining('2 sockets in it cannot be copied'));
    expect(plan.risks.map(({ code }) => code)).toEqual(['overwrites']);
    sums.sha256 = 'cd'.repeat(32);
    expect(planFingerprint(await restore({ from: 'ovh3:gone', overwrite: 'yes' }, { nodes }))).not.toBe(
      planFingerprint(plan),
    );
  });

  describe('of what only a node that failed still has', () => {
    const from = 'ovh3:live';
    const lost = { ...files.versions, ovh3: [fileVersion('live', 0, 'timeout 99;\n'), daily] };
    const disabled = () => {
      const world = withBackups();
      world.jobs = world.jobs.map((job) => ({ ...job, disabled: true }));
      return world;
    };

    test('takes it from there as it is, beside the current one', async () => {
      const sums = { bytes: 10_240, sha256: 'ab'.repeat(32), sockets: 0 };
      const nodes = { ...filesOn({ versions: lost }), measureArchive: async () => sums };
      const plan = await restore({ from }, { nodes }, disabled());
      const of = { vmid: 103, volume: 'local-zfs:subvol-103-disk-0', from: 'live', path: CONF, bytes: 10_240 };
      expect(callOf(plan)).toMatchObject({
        node: 'ovh1',
        verb: 'file.unpack',
        args: { from, sha256: sums.sha256, overwrite: false },
        archive: { kind: 'node', node: 'ovh3', args: of },
      });
      expect(plan.observations[0]!.value).toMatch(/^as it is on ovh3, changed /);
    });

    test('is refused while replication would overwrite it, and the job to disable is named', async () => {
      const failure = await refused({ from }, { nodes: filesOn({ versions: lost }) });
      expect(failure.why).toBe('Replication 103-0 overwrites the current state on ovh3 with its next run');
      expect(failure.next).toBe('disable it first: {root}replication disable job:103-0');
    });

    test('names the way by a snapshot where the program on the node is older', async () => {
      const measureArchive = async () =>
        fail('bad-input', { what: 'nothing was packed', why: 'from is live', next: 'x' });
      const failure = await refused(
        { from },
        { nodes: { ...filesOn({ versions: lost }), measureArchive } },
        disabled(),
      );
      expect(failure.next).toContain('zfs snapshot rpool/data/subvol-103-disk-0@keep, then restore from:ovh3:keep');
    });
  });

  describe('from a backup', () => {
    const from = 'pbs:2026-11-14T01:00:01Z';

    test.each([[[now]], [[]]])(
      'gives a file its old owner and mode, and keeps to those that were approved',
      async (ovh1) => {
        const fileOwner = { uid: 70, gid: 71, mode: 0o604 };
        const nodes = filesOn({ versions: { ovh1 } });
        const previous = await restore({ from, overwrite: 'yes' }, { nodes }, { ...withBackups(), fileOwner });
        expect(callOf(previous).archive).toMatchObject({ file: fileOwner });
        expect(preview(previous).dangers).toBeUndefined();
        expect(planFingerprint(await restore({ from, overwrite: 'yes' }, { nodes, previous }))).toBe(
          planFingerprint(previous),
        );
      },
    );

    test('warns on plan and result where the backup does not give owner and mode', async () => {
      const live = { ...now, uid: 33, gid: 34, mode: '0640' };
      const plan = await restore({ from, overwrite: 'yes' }, { nodes: filesOn({ versions: { ovh1: [live, daily] } }) });
      expect(callOf(plan)).toMatchObject({
        verb: 'file.unpack',
        args: { from, overwrite: true, sha256: expect.stringMatching(/^[0-9a-f]{64}$/) },
        archive: { kind: 'backup', volid: VOLID, file: { size: 12, uid: 33, gid: 34, mode: 0o640 } },
      });
      expect(preview(plan).dangers?.[0]?.says).toContain('uid 33, gid 34 and 0640, as in the current one');
      const none = await restore({ from }, { nodes: filesOn({ versions: { ovh1: [] } }) });
      expect(preview(none).dangers?.[0]?.says).toContain('root and 0600');
      const card = result(none, { id: 'r', steps: [] } as never);
      expect([card.tone, card.lines?.[0]]).toEqual(['warning', expect.stringContaining('root and 0600')]);
    });

    test('that is too large says so before anybody is asked, and what helps', async () => {
      const world = withBackups();
      world.backupFiles[VOLID] = { [CONF]: { size: 3 * 1024 ** 3 } };
      const failure = await refused({ from }, {}, world);
      expect(failure.why).toBe(`${CONF} has 3 GiB; Bascule copies at most 1 GiB`);
      expect(failure.next).toContain('File Restore, download');
    });

    test('of a folder whose packing broke off, or of a further name of a file, is refused', async () => {
      const world = withBackups();
      world.backupFiles[VOLID] = { '/etc/nginx': { type: 'directory' }, [CONF]: { text: 'x' } };
      world.archiveGap = { kind: 'cut', path: 'a' };
      const { why } = await refused({ from, path: '/etc/nginx' }, {}, world);
      expect(why).toMatch(/packed \/etc\/nginx\/a.*may be damaged/);
      expect(why).not.toContain('hard link');
      world.archiveGap = { kind: 'hard-link', path: 'b' };
      expect((await refused({ from, path: '/etc/nginx' }, {}, world)).why).toContain('/etc/nginx/b is a hard link');
      world.backupFiles[VOLID] = { [CONF]: { size: null } };
      expect((await refused({ from }, {}, world)).why).toContain('a hard link to another file');
    });
  });

  describe('by time, on 15 November at 14:02', () => {
    const hourly = fileVersion('hourly', 2, 'timeout 2;\n');
    const having = (...saved: (typeof now)[]) => ({ nodes: filesOn({ versions: { ovh1: [now, ...saved] } }) });

    test.each([
      ['latest', 'hourly'],
      ['yesterday', daily.from],
      ['2026-11-14', daily.from],
      ['2026-11-14 02:30', 'pbs:2026-11-14T01:00:01Z'],
      ['2026-11-15T09:00+01:00', daily.from],
      ['3h', daily.from],
    ])('from:%s is %s', async (from, name) => {
      expect((await restore({ from }, having(replicate, hourly, daily))).intent['from']).toBe(name);
    });

    test('a day without a version is refused, though there are older ones', async () => {
      expect((await refused({ from: 'today' }, having(daily))).why).toContain('No saved version');
    });

    test('a damaged backup is marked, is neither chosen nor offered, and is a risk when it is named', async () => {
      const world = withBackups();
      Object.assign(world.backups.find(({ volid }) => volid === VOLID)!, { verified: 'failed' });
      const plan = await restore({ from: 'latest' }, having(fileVersion('old', 37, 'x')), world);
      expect(plan.intent['from']).toBe('old');
      expect(preview(plan).lines?.join()).toContain('pbs:2026-11-14T01:00:01Z is damaged');
      expect((await restore({ from: VOLID }, having(), world)).risks).toMatchObject([{ code: 'damaged-backup' }]);
      const card: CardWithOffers = await answerOf('file versions', { vmid: '103', path: CONF }, world, having());
      expect(card.table?.rows.flat()).toContain('pbs:2026-11-14T01:00:01Z (damaged)');
      expect(JSON.stringify(card.offers)).not.toContain('pbs:');
    });

    test('a snapshot that is called like a time is meant by its name', async () => {
      const plan = await restore({ from: 'latest' }, having(hourly, fileVersion('latest', 90, 'x')));
      expect(plan.intent['from']).toBe('latest');
    });

    test('the approved version stays when a newer one appears', async () => {
      const previous = await restore({ from: 'latest' }, having(daily));
      const again = await restore({ from: 'latest' }, { ...having(hourly, daily), previous });
      expect(planFingerprint(again)).toBe(planFingerprint(previous));
    });
  });

  test('a name with braces is no hole', async () => {
    const plan = await restore({ path: '/etc/{run}' });
    expect(argsOfCall(callOf(plan))['path']).toBeUndefined();
    expect(Buffer.from(String(argsOfCall(callOf(plan))['pathBase64']), 'base64').toString()).toBe('/etc/{run}');
  });

  test('says that a file holds keys, and weighs a folder', async () => {
    expect((await restore({ path: '/etc/shadow' })).risks.map(({ code }) => code)).toEqual(['protected-data']);
    const folder = filesOn({
      versions: {
        ovh1: [
          { ...now, type: 'directory' },
          { ...daily, type: 'directory' },
        ],
      },
    });
    expect((await restore({}, { nodes: folder })).observations).toContainEqual({
      label: 'Type',
      value: 'folder, 12 names, 4 KiB',
    });
  });

  test.each([
    ['live', {}, 'bad-input', 'That is the current version'],
    ['nope', {}, 'not-found', 'has no snapshot nope'],
    [replicate.from, { overwrite: 'yes' }, 'conflict', 'has not changed since'],
  ])('from:%s %j is refused: %s', async (from, given, kind, why) => {
    const failure = await refused({ from, ...given });
    expect([failure.kind, failure.why]).toEqual([kind, expect.stringContaining(why)]);
  });

  test('through a link in that snapshot says where it really leads', async () => {
    const nodes = filesOn({
      versions: { ovh1: [now] },
      troubles: [{ from: daily.from, why: 'it goes through a symbolic link', real: '/srv/x' }],
    });
    expect((await refused({}, { nodes })).next).toBe('use the real path: path:/srv/x');
  });

  test('of a locked container, without access, or of a VM is refused', async () => {
    const world = withBackups();
    world.guests[0] = { ...world.guests[0]!, lock: 'backup' };
    expect((await refused({}, {}, world)).why).toContain('locked (backup)');
    expect((await refused({}, { nodes: fakeNodes([]) })).why).toContain('no SSH access');
    expect((await refused({ vmid: '200' })).why).toContain('only from a Backup Server');
  });
});
