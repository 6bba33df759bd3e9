import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { SITE_WORLDS } from '../../../adapters/simulator/cluster/site-worlds.ts';
import type { WorldSpec } from '../../../adapters/simulator/cluster/types.ts';
import { ManualClock, startSimulator } from '../../../adapters/simulator/index.ts';
import { cephOf, setCephDaemon } from '../../../adapters/simulator/systems/ceph.ts';
import { packagesOf } from '../../../adapters/simulator/systems/packages.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { DAY, HOUR, MINUTE, toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import { openTestNode } from '../../adapters/ssh/agent/test-node.ts';
import { textOf } from '../../fuzz/outages/channel.ts';
import { ChatUser } from '../../fuzz/outages/chat-user.ts';
import type { GroundTruth } from '../../fuzz/outages/ground-truth.ts';
import { BEGINNING, StoryWorld } from '../../fuzz/outages/story-world.ts';
import { listen } from '../../support/platforms/loopback.ts';

/** An ordinary update with a new kernel, beside monitoring and somebody on call. The real node program reads apt's log. */

interface Site {
  readonly spec: WorldSpec;
  readonly pve?: '8.4' | '9.2';
  /** A file of test/fixtures/cases/apt-logs. */
  readonly log: string;
  /** The nodes boot from the partitions of proxmox-boot-tool, as those with a ZFS root do. */
  readonly hasBootPartitions?: true;
}

function threeWithHa(): WorldSpec {
  const two = SITE_WORLDS['two-nodes']();
  const third = { ...two.nodes[1]!, name: 'pve3', ip: '192.168.1.13' };
  const ha = ['vm:100', 'ct:104'].map((sid) => ({ sid, state: 'started' as const }));
  return { ...two, nodes: [...two.nodes, third], ha };
}

const ONE_HOST: Site = { spec: SITE_WORLDS.homelab(), log: 'lvm-grub-leaks' };
const TWO_NODES: Site = { spec: SITE_WORLDS['two-nodes'](), log: 'zfs-three-disks', hasBootPartitions: true };
const WITH_HA: Site = { spec: threeWithHa(), log: 'zfs-mirror-8.4', hasBootPartitions: true };
const WITH_CEPH: Site = { spec: SITE_WORLDS.company(), log: 'intel-microcode' };

const CATCHING_UP = 8 * MINUTE;
const PARTITIONS = ['AAAA-0001', 'AAAA-0002', 'AAAA-0003'];

class UpdateWorld extends StoryWorld {
  readonly interventions: GroundTruth['interventions'] = [];
  readonly user = new ChatUser(this);
  readonly pages: string[] = [];
  readonly rebooted: string[] = [];
  /** The nodes whose log the real node program has judged. */
  readonly judged = new Set<string>();

  static async open(site: Site): Promise<UpdateWorld> {
    const clock = new ManualClock(BEGINNING);
    const ssh = { programSha256: nodeProgramSha256() };
    const spec = { ...structuredClone(site.spec), backupJobs: [] };
    const simulator = await startSimulator({ pve: site.pve, world: spec, clock, speed: 1, taskMs: 8000, ssh });
    const pager = await listen(({ body }) => {
      world.pages.push(String(body));
      return { status: 200, json: {} };
    });
    const world = new UpdateWorld(simulator, clock, {
      hasWebhooks: false,
      pagerUrl: `http://127.0.0.1:${pager.port}/`,
    });
    onTestFinished(async () => {
      if (process.env['BASCULE_STORY']) console.log(world.transcript.join('\n'));
      await world.close();
      await pager.close();
    });
    for (const node of simulator.nodes) {
      world.packages(node).held = ['tzdata'];
      world.#letRealProgramJudge(node, site);
    }
    simulator.world.onPowerCommand.push(({ name }) => void world.rebooted.push(name));
    simulator.world.onPowerUp.push(() => {
      cephOf(simulator.world).catchesUpUntil = clock.now() + toMs(CATCHING_UP);
    });
    await world.startBot();
    await world.minutesPass(3);
    return world;
  }

  protected async tick(): Promise<void> {
    const isAtWork = (await this.running.store.requests({ states: ['running'] })).length > 0;
    await this.clock.advance(toMs(isAtWork ? 20 : MINUTE));
    await this.runTriggers();
    await this.poll();
    await this.running.bot.incidents.tick();
    await this.running.bot.pagers.pass();
  }

  minutesPass = (minutes: number) => this.passesUntil(() => false, minutes * MINUTE);
  packages = (node: string) => packagesOf(this.simulator.world, node);
  places = () =>
    [...this.simulator.world.state.guests.values()].map(({ vmid, node, running }) => [vmid, node, running]);
  /** The messages of a request mention its requester and approvers. Any other mention is for those on call. */
  calls = () =>
    this.channel.messages
      .filter(({ hasMentioned, key }) => hasMentioned && !key.startsWith('card/'))
      .map(({ card }) => card.title);

  /** Resolves the request when it has ended, and its card. */
  async endOf(id: string) {
    const current = async () => (await this.running.store.request(id))!;
    await this.passesUntil(async () => !['approved', 'running'].includes((await current()).state), 2 * HOUR);
    await this.minutesPass(1);
    return { ...(await current()), card: textOf(this.channel.messages.find(({ key }) => key === `card/${id}`)!.card) };
  }

  /** Between its installation and its reboot, a node's next boot is judged by the Perl program, from files. */
  #letRealProgramJudge(node: string, { log, hasBootPartitions }: Site): void {
    const program = this.simulator.nodeProgram(node);
    const simulated = program.answer.bind(program);
    const real = openTestNode({ node });
    const put = (name: string, text: string, mode = 0o644) => {
      mkdirSync(dirname(join(real.folder, name)), { recursive: true });
      writeFileSync(join(real.folder, name), text, { mode });
    };
    const logText = readFileSync(new URL(`../../fixtures/cases/apt-logs/${log}.log`, import.meta.url), 'utf8');
    put('tools/dpkg-query', '#!/bin/sh\necho "ii  pve-manager"\necho "hi  tzdata"\n', 0o755);
    put('machine/proc/sys/kernel/random/boot_id', 'this-boot');
    put('machine/proc/uptime', '864000.00 1.00');
    put('machine/var/lib/bascule-updates/runs/a.json', '{"bootId":"this-boot","state":"done"}');
    put('machine/var/lib/bascule-updates/runs/a.log', logText);
    if (hasBootPartitions) {
      put('machine/etc/kernel/proxmox-boot-uuids', `${PARTITIONS.join('\n')}\n`);
      for (const id of PARTITIONS) put(`machine/dev/disk/by-uuid/${id}`, '');
    }
    program.answer = async (input) => {
      const request = JSON.parse(String(input));
      const { kernels, runningKernel } = this.packages(node);
      const isRebootDue = kernels.at(-1) !== runningKernel;
      if (request.verb !== 'update.list' || !request.args.boot || !isRebootDue) return simulated(input);
      put('machine/proc/sys/kernel/osrelease', runningKernel);
      for (const release of kernels)
        for (const file of ['vmlinuz', 'initrd.img']) put(`machine/boot/${file}-${release}`, file);
      const { answer, code } = await real.call(request);
      if (answer.ok) this.judged.add(node);
      return { stdout: `${JSON.stringify(answer)}\n`, code };
    };
  }
}

test.each<[string, Site]>([
  ['one host on LVM-thin', ONE_HOST],
  ['two nodes with a ZFS root', TWO_NODES],
  ['two nodes of Proxmox VE 8.4', { ...TWO_NODES, pve: '8.4', spec: SITE_WORLDS['two-nodes']('8.4') }],
  ['two nodes of Proxmox VE 9.2', { ...TWO_NODES, pve: '9.2' }],
  ['three nodes with HA', WITH_HA],
  ['three nodes on a Ceph that needs eight minutes to catch up', WITH_CEPH],
])(
  'the monthly update of %s takes one approval, calls nobody, and leaves every guest where it was',
  async (_, site) => {
    const world = await UpdateWorld.open(site);
    const { nodes } = world.simulator;
    const { request, card } = await world.user.types('node update all at:09:45');
    expect(request?.state, textOf(card)).toBe('approved');
    expect(textOf(card)).toContain('tzdata');

    const clone = await world.user.types('clone 100 precaution');
    expect(clone.request?.state, textOf(clone.card)).toBe('done');
    const before = world.places();
    expect(before.at(-1)).toEqual([expect.any(Number), expect.any(String), false]);

    const ended = await world.endOf(request!.id);
    expect(ended.state, ended.card).toBe('done');
    await world.minutesPass(20);

    const updates = (await world.running.store.requests({ limit: 10 })).filter(
      ({ command }) => command === 'node update',
    );
    expect(updates.flatMap(({ votes }) => votes).filter(({ kind }) => kind === 'approve')).toHaveLength(1);
    expect([world.rebooted.toSorted(), [...world.judged].toSorted()]).toEqual([nodes, nodes]);
    const kernel = site.pve === '8.4' ? '6.8.12-16-pve' : '6.17.9-1-pve';
    for (const node of nodes) expect(world.packages(node).runningKernel).toBe(kernel);
    expect([world.calls(), world.pages]).toEqual([[], []]);
    expect(world.places()).toEqual(before);
  },
);

/** 101 is a running VM on pve2, without a replica. The update that would delete its history is refused. */
async function openWithSanoid() {
  const world = await UpdateWorld.open({ ...TWO_NODES, spec: { ...TWO_NODES.spec, replication: [] } });
  const vm = world.simulator.world.state.guests.get(101)!;
  const history = [2, 1].map((days) => ({ name: `autosnap_${days}_daily`, at: toSeconds(BEGINNING) - days * DAY }));
  vm.onDisk = [...history];
  const { request, card } = await world.user.types('node update all');
  expect(request).toBeUndefined();
  return { world, vm, history, refusal: textOf(card) };
}

test('the monthly update keeps the snapshots of sanoid with the replica that its refusal names, and one approval', async () => {
  const { world, vm, history, refusal } = await openWithSanoid();
  const [advised = ''] = /replication add vmid:101 target:\w+/.exec(refusal) ?? [];
  expect((await world.user.types(advised)).request?.state).toBe('done');
  await world.minutesPass(2);
  const before = world.places();

  const { request, card: plan } = await world.user.types('node update all');
  expect(request, textOf(plan)).toBeDefined();
  const { state, votes, card } = await world.endOf(request!.id);
  expect([state, votes.filter(({ kind }) => kind === 'approve').length], card).toEqual(['done', 1]);
  expect([vm.onDisk, world.places(), world.calls()]).toEqual([history, before, []]);
});

test('without a replica, down:yes stops only the VM with such snapshots, and later ones stop nothing', async () => {
  const { world, vm, history, refusal } = await openWithSanoid();
  expect(refusal).toContain('add down:yes');
  const before = world.places();

  const { request } = await world.user.types('node update all down:yes at:09:45');
  await world.minutesPass(1);
  const other = world.simulator.world.state.guests.get(100)!;
  other.onDisk = [{ name: 'autosnap_first_hourly', at: toSeconds(world.simulator.world.clock.now()) }];
  const { state, plan, card } = await world.endOf(request!.id);
  expect(state, card).toBe('done');
  const moved = changesOfPlan(plan).flatMap((change) => (change.kind === 'move' ? change.vmid : []));
  expect([moved.includes(100), moved.includes(101)]).toEqual([true, false]);
  expect([vm.onDisk, world.places()]).toEqual([history, before]);
});

test('an update goes on when stopped guests come and go in the middle of it', async () => {
  const world = await UpdateWorld.open(ONE_HOST);
  const { guests } = world.simulator.world.state;
  let installsAndRebootsByThen: unknown;
  world.after(20, () => {
    installsAndRebootsByThen = [world.packages('pve').installations.size, world.rebooted.length];
    guests.set(300, { ...guests.get(104)!, vmid: 300 });
    guests.delete(104);
  });
  const { request, card } = await world.user.types('node update all');
  expect([installsAndRebootsByThen, request?.state], textOf(card)).toEqual([[1, 0], 'done']);
});

test('a guest that runs by then cancels the update, and is named', async () => {
  const world = await UpdateWorld.open(ONE_HOST);
  const { request } = await world.user.types('node update all at:09:45');
  expect((await world.user.types('start playground')).request?.state).toBe('done');
  const { card } = await world.endOf(request!.id);
  expect(card).toMatch(/^NOT run.*playground/s);
  expect([world.packages('pve').installations.size, world.rebooted]).toEqual([0, []]);
});

test('a failed grub-install stops the update before the first reboot', async () => {
  const world = await UpdateWorld.open({ ...TWO_NODES, log: 'efi-entry' });
  const { request } = await world.user.types('node update all');
  const { state, card } = await world.endOf(request!.id);
  expect([state, world.rebooted]).toEqual(['failed', []]);
  expect(card).toContain('grub-install: error');
  expect(world.packages('pve2').installations.size).toBe(0);
});

test('a disk of Ceph that does not return stops the update after its node, and calls people', async () => {
  const world = await UpdateWorld.open(WITH_CEPH);
  world.simulator.world.onPowerLoss.push(() => setCephDaemon(world.simulator.world, 'osd.1', false));
  const { request } = await world.user.types('node update all');
  const { state, card } = await world.endOf(request!.id);
  expect([state, world.rebooted]).toEqual(['failed', ['pve1']]);
  expect(card).toContain('only 5 of its 6 OSDs up');
  expect(world.calls()).toContainEqual(expect.stringMatching(/^NOT back .* pve1: Ceph/));
});
