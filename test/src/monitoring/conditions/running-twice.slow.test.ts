import { describe, expect, test } from 'vitest';
import { OPS, type World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { type Case, PolledCluster } from '../alert-state.ts';
import { DetectorDriver, gistOf } from '../detector-driver.ts';

/** A guest that runs on a node which was cut off, and on the one where it was started meanwhile. */

const NOW = 1_795_221_000;

describe('a guest on two nodes', () => {
  const guest = (vmid: number, more: object = {}) => ({
    type: 'lxc',
    vmid,
    name: 'nutrition',
    node: 'ovh3',
    status: 'running',
    ...more,
  });
  const lists = (watch: DetectorDriver, after: number, ...guests: object[]) =>
    watch.sees('/cluster/resources', guests, NOW + after);
  /** As Proxmox answers: numbers as texts, one row for each network card. */
  const counts = (watch: DetectorDriver, after: number, ...vmids: number[]) => {
    const rows = vmids.flatMap((vmid) =>
      ['net0', 'net1'].map((dev) => ({ vmid: String(vmid), dev, in: '1', out: '2' })),
    );
    return watch.sees('/nodes/ovh2/netstat', rows, NOW + after);
  };

  test('gets one critical alert that it runs twice, which says how to stop the old copy and ends with it', () => {
    const watch = new DetectorDriver();
    const job = { id: '103-0', guest: 103, source: 'ovh3', target: 'ovh2' };
    watch.sees('/cluster/replication', [job], NOW);
    lists(watch, 0, guest(103));
    expect(counts(watch, 1, 103)).toEqual([]);
    lists(watch, 10, guest(103));
    const [told, ...more] = counts(watch, 11, 103);
    expect(more).toEqual([]);
    expect(told).toMatchObject({ severity: 'critical', facts: { rescue: [{ job: '103-0', returns: 'ovh2' }] } });
    expect(told!.text.split('\n')).toEqual([
      'Runs TWICE: 103 nutrition, on ovh3 and ovh2',
      'Both copies have the same address, and each writes data that the other lacks. Proxmox shows only the one on ovh3.',
      'Next: disable replication 103-0, or it deletes what ovh2 has written.',
      'Then stop the copy on ovh2, with the line below, as root there.',
      'Afterwards compare the data of both copies, before replication runs again.',
      'lxc-stop -n 103 --kill',
    ]);
    expect(counts(watch, 21, 103)).toEqual([]);
    watch.sees('/cluster/replication', [{ ...job, disable: 1 }], NOW + 30);
    expect(counts(watch, 31, 103)[0]!.text).toContain(
      '\nNext: stop the copy on ovh2, with the line below, as root there.',
    );
    const [over] = counts(watch, 41);
    expect(gistOf([over!])).toEqual(['guest-runs-twice info ends']);
    expect(over!.text).toContain('Next: copy what only ovh2 has, then enable replication 103-0.');
    expect(counts(watch, 51)).toEqual([]);
  });

  test('that is stopped on its own node must not be started there', () => {
    const watch = new DetectorDriver();
    const vm = guest(200, { type: 'qemu', name: 'win', status: 'stopped' });
    lists(watch, 0, vm);
    counts(watch, 1, 200);
    lists(watch, 10, vm);
    const { text } = counts(watch, 11, 200)[0]!;
    expect(text).toContain('Still RUNS on ovh2: 200 win, which now belongs to ovh3');
    expect(text).toContain('Do not start it on ovh3 now');
    expect(text).toContain('kill $(cat /run/qemu-server/200.pid)');
  });

  test('while its move hangs is posted as locked, and not as running twice', () => {
    const watch = new DetectorDriver();
    const upid = `UPID:ovh3:00001A2B:04D2C3E1:${(NOW - 86_400).toString(16)}:vzmigrate:103:root@pam:`;
    for (let after = 0; after < 60; after += 10) {
      watch.sees('/cluster/tasks', [{ upid }], NOW + after);
      lists(watch, after, guest(103, { lock: 'migrate' }));
      counts(watch, after + 1, 103);
    }
    expect(gistOf(watch.news)).toEqual(['guest-locked warning opens']);
  });

  test('while it moves, or has just moved, is no news', () => {
    const watch = new DetectorDriver();
    lists(watch, 0, guest(103, { lock: 'migrate' }));
    counts(watch, 1, 103);
    lists(watch, 10, guest(103, { lock: 'migrate' }));
    expect(counts(watch, 11, 103)).toEqual([]);
    lists(watch, 20, guest(103));
    expect(counts(watch, 21, 103)).toEqual([]);
    lists(watch, 30, guest(103, { node: 'ovh2' }));
    expect(counts(watch, 31, 103)).toEqual([]);
    expect(watch.news.filter(({ kind }) => kind === 'guest-runs-twice')).toEqual([]);
  });

  test('is not resolved while the copy still runs, and Proxmox merely lists the guest there', () => {
    const watch = new DetectorDriver();
    for (const after of [0, 10]) {
      lists(watch, after, guest(103));
      counts(watch, after + 1, 103);
    }
    lists(watch, 20, guest(103, { node: 'ovh2' }));
    expect(counts(watch, 21, 103)).toMatchObject([{ phase: 'ends', unseen: true }]);
  });

  test('is not hidden by the lock that a failed move has left behind', () => {
    const watch = new DetectorDriver();
    for (const after of [0, 10, 610, 620]) {
      watch.sees('/cluster/tasks', [], NOW + after);
      lists(watch, after, guest(103, { lock: 'migrate' }));
      counts(watch, after + 1, 103);
    }
    expect(gistOf(watch.news)).toEqual(['guest-locked warning opens', 'guest-runs-twice critical opens']);
  });

  test('is not judged by an old list of guests', () => {
    const watch = new DetectorDriver();
    lists(watch, 0, guest(103));
    counts(watch, 5, 103);
    expect(counts(watch, 25, 103)).toEqual([]);
  });
});

describe('the whole bot', () => {
  let world: World;
  /** By hand, as nobody should: the node was not off. */
  const startsAgain = (vmid: number, node: string) => {
    const cluster = world.simulator.world;
    cluster.reassign(cluster.guest(vmid)!, node);
    cluster.guest(vmid)!.running = true;
  };

  test('does not let replication write over a second copy, whether monitoring has seen it or not', async () => {
    world = await openTestWorld({ automations: [], simulator: { speed: 0 } });
    startsAgain(104, 'ovh1');
    await world.oscar.says('replication run 104-0');
    await world.oscar.reads(
      '104-0 was not run',
      'A second copy of CT 104 mongodb runs on ovh2',
      'lxc-stop -n 104 --kill',
    );
    const { strays } = world.simulator.world.node('ovh2');
    strays.clear();
    await world.alice.says('replication renew 104-0');
    await world.alice.seesRequest('104-0');
    strays.add(104);
    await world.oscar.clicks('Approve');
    await world.becomes('failed', 'replication renew');
    await world.alice.reads('A second copy of CT 104 mongodb runs on ovh2', 'Nothing was changed');
  });

  test('says at the return of a node that a guest runs twice, and its button keeps replication from deleting data', async () => {
    world = await openTestWorld({ automations: [], simulator: { speed: 0 }, cluster: { alerts: [{ slack: OPS }] } });
    const looks = async (seconds: number) => {
      world.clock.passes(seconds * 1000);
      await world.bot.poller.poll('off');
    };
    const cluster = world.simulator.world;
    await looks(0);
    await looks(180);
    cluster.partition([['ovh2']]);
    await looks(10);
    startsAgain(104, 'ovh1');
    await looks(60);
    cluster.heal();
    for (let n = 0; n < 4; n += 1) await looks(10);
    await world.oscar.reads('Runs TWICE: 104 mongodb, on ovh1 and ovh2', 'lxc-stop -n 104 --kill');
    const blocks = JSON.stringify(world.slack.messages(OPS).map((message) => message.blocks));
    const code = [{ type: 'text', text: 'lxc-stop -n 104 --kill' }];
    expect(blocks).toContain(`"type":"rich_text_preformatted","elements":${JSON.stringify(code)}`);
    await world.oscar.clicks('Disable replication 104-0', 'Runs TWICE');
    await world.oscar.reads('isable replication 104-0');
    cluster.node('ovh2').strays.clear();
    for (let n = 0; n < 2; n += 1) await looks(10);
    await world.oscar.reads('Resolved: The second copy on ovh2 has stopped: 104 mongodb');
  });
});

describe('201 and 202 run twice, on ovh1 and ovh2', () => {
  const job = { id: '201-0', guest: 201, source: 'ovh1', target: 'ovh2' };
  const cards = (cluster: PolledCluster, node: string, ...vmids: number[]) =>
    cluster.waits(10).sees(
      `/nodes/${node}/netstat`,
      vmids.map((vmid) => ({ vmid: String(vmid), dev: 'net0', in: '1', out: '2' })),
    );
  function opened(): PolledCluster {
    const cluster = new PolledCluster().sees('/cluster/replication', [job]);
    for (let look = 0; look < 2; look += 1) cards(cluster.lists([{}, { vmid: 202 }]), 'ovh2', 201, 202);
    return cluster;
  }
  const onOvh2 = { node: 'ovh2' };

  test.each<Case>([
    ['ovh2 runs neither any more', (c) => cards(c, 'ovh2'), 'resolved'],
    [
      'ovh2 runs only a guest of its own',
      (c) => cards(c.lists([{}, { vmid: 300, ...onOvh2 }]), 'ovh2', 300),
      'resolved',
    ],
    ['one copy stops', (c) => cards(c, 'ovh2', 202), 'stays open'],
    ['another node runs neither', (c) => cards(c, 'ovh3'), 'stays open'],
    ['ovh2 answers with an error', (c) => c.sees('/nodes/ovh2/netstat', [], 500), 'stays open'],
    ['ovh2 answers with no list', (c) => c.sees('/nodes/ovh2/netstat', null), 'stays open'],
    ['one stops and the other migrates', (c) => cards(c.lists([{ lock: 'migrate' }]), 'ovh2', 201), 'stays open'],
    [
      'one migrates and the other is listed on ovh2',
      (c) => cards(c.lists([{ lock: 'migrate' }, { vmid: 202, ...onOvh2 }]), 'ovh2', 201, 202),
      'stays open',
    ],
    ['one stops and the other is listed on ovh2', (c) => cards(c.lists([onOvh2]), 'ovh2', 201), 'no longer seen'],
    ['both still run, and are listed nowhere', (c) => cards(c.lists([], 2), 'ovh2', 201, 202), 'no longer seen'],
  ])('%s', (_, happens, alertState) => {
    const cluster = opened();
    happens(cluster);
    expect(cluster.alertState('twice/ovh2')).toBe(alertState);
  });

  test('an end without proof names only the guest that still runs', () => {
    const { guests, text } = cards(opened().lists([onOvh2]), 'ovh2', 201).last('twice/ovh2');
    expect(text).toContain('still runs on ovh2');
    expect(guests).toMatchObject([{ vmid: 201 }]);
  });

  const another = { ...job, id: '100-0', guest: 100 };
  test.each([
    ['is enabled', [job, another], undefined],
    ['was disabled', [{ ...job, disable: 1 }, another], { id: 'enable-replication', needs: [] }],
  ])('their end advises on a replication that %s', (_, jobs, advice) => {
    const end = cards(opened().sees('/cluster/replication', jobs), 'ovh2').last('twice/ovh2');
    expect(end.advice && { id: end.advice.id, needs: end.advice.needs }).toEqual(advice);
    expect(end.lines ?? []).toEqual([]);
  });
});
