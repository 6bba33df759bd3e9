import { afterEach, describe, expect, test } from 'vitest';
import { DEMO_VM_SETTINGS, demoWorld, type WorldSpec, withVmSources } from '../../../adapters/simulator/index.ts';
import { openWorld, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { withRounds } from '../../support/fakes/replication-rounds.ts';
import { PVE_VERSIONS } from '../../support/setup/extent.ts';

let world: World;
afterEach(() => world?.close());

interface Site extends Pick<WorldOptions, 'pve' | 'ssh'> {
  readonly vm?: object;
  readonly change?: (spec: WorldSpec) => WorldSpec;
}

async function open({ pve = '9.2', ssh = false, vm, change = (spec) => spec }: Site = {}) {
  world = await openWorld({
    pve,
    ssh,
    github: true,
    simulator: { world: change(withVmSources(demoWorld(pve))), systems: ssh },
    cluster: { house: { ct: { replicateTo: ['ovh3', 'ovh1'] }, vm: { ...DEMO_VM_SETTINGS, ...vm } } },
  });
}

async function approve(line: string) {
  await world.oscar.says(line);
  const card = await world.oscar.seesRequest('create VM 202 builder');
  await world.alice.clicks('Approve');
  return card;
}

async function ended() {
  const end = world.slack.waitFor(async () => {
    const request = await world.request();
    return ['done', 'failed', 'in-doubt'].includes(request.state) ? request : undefined;
  }, 'the end of the run');
  const request = await withRounds(world.simulator, end);
  await world.settled();
  return request;
}

async function create(line: string) {
  await approve(line);
  return ended();
}

const volumesOf = (vmid: number) => world.simulator.world.volumes.filter((volume) => volume.vmid === vmid);
const images = () => world.simulator.world.volumes.filter(({ content }) => content === 'import');
const remains = () => [world.guest(202), ...volumesOf(202)].filter(Boolean);

describe.each(PVE_VERSIONS)('vm create on %s', (pve) => {
  test('makes a VM from an image, with address, keys, replica and backup, and ends with the line to log in', async () => {
    await open({ pve, ssh: true });
    expect(await approve('vm create builder ovh1 image:Debian 13')).toContain('⚠️ oscar-hub gets permanent root access');
    const request = await ended();
    expect(request.state).toBe('done');
    await world.oscar.reads('VM 202 builder runs on ovh1', 'answers a ping from ovh1', 'ssh oscar-hub@10.1.0.202');
    const { config, running } = world.guest(202)!;
    expect(running).toBe(true);
    expect(config).toMatchObject({ ipconfig0: 'ip=10.1.0.202/24,gw=10.1.0.1', serial0: 'socket', protection: 1 });
    expect(config['scsi0']).toContain('size=20G');
    expect(decodeURIComponent(String(config['sshkeys']))).toMatch(/^ssh-ed25519 \S+ bascule:\w+\n$/);
    expect(world.simulator.world.state.jobs.get('202-0')?.target).toBe('ovh3');
    expect(world.simulator.world.state.backupJobs.get('backup-nightly')?.vmid).toContain('202');
    expect(request.plan.guests?.[0]).toMatchObject({
      actions: [{ action: 'ssh.grant' }],
      sizes: { cores: 2, memoryMiB: 2048, diskGiB: 20 },
    });
  });

  test.each(['debian-13', 'docker'])(
    'a VM from %s gets the typed settings, and quotas see its sockets',
    async (image) => {
      await open({ pve });
      await world.oscar.says(`vm create builder image:${image} balloon:4G`);
      await world.oscar.reads('4 GiB is more than');
      const card = await approve(
        `vm create builder image:${image} balloon:1G sockets:2 cpu:HOST agent:default rate:5 onboot:no`,
      );
      expect(card).toMatch(/live migration.*Sockets: 2/s);
      expect(await ended()).toMatchObject({ state: 'done', plan: { guests: [{ sizes: { cores: 4 } }] } });
      const { config } = world.guest(202)!;
      expect(config).toMatchObject({
        balloon: 1024,
        sockets: 2,
        cpu: 'host',
        onboot: 0,
        net0: expect.stringContaining('rate=5'),
      });
      expect(config['agent']).toBeUndefined();
    },
  );

  test('a clone keeps neither address, password, keys, tags nor protection of its template', async () => {
    await open({ pve });
    expect((await create('vm create builder image:docker protection:no person:@alice')).state).toBe('done');
    await world.oscar.reads('runs on ovh4', 'could not check whether the VM has booted', 'ssh alice-hub@10.1.0.202');
    const { config } = world.guest(202)!;
    expect(config).toMatchObject({ ciuser: 'alice-hub', protection: 0, tags: 'bascule' });
    expect(config['ipconfig0']).toContain('10.1.0.202/24');
    expect(config['cipassword']).toBeUndefined();
    expect(config['sshkeys']).not.toContain('builder');
    expect(config['scsi0']).toBe('local-zfs:vm-202-disk-0,size=20G');
  });
});

describe('a template on a shared storage', () => {
  const SHARED = { id: 'nas', type: 'nfs', content: ['images'], shared: true, total: 1024 ** 4, used: 0 } as const;
  const onSharedStorage = (spec: WorldSpec): WorldSpec => ({
    ...spec,
    storages: [...(spec.storages ?? []), { ...SHARED, content: [...SHARED.content] }],
    guests: spec.guests?.map((guest) => {
      if (guest.vmid !== 9000) return guest;
      return { ...guest, storage: 'nas', config: { ...guest.config, ide2: 'nas:vm-9000-cloudinit,media=cdrom' } };
    }),
  });
  const LINE = 'vm create builder ovh1 image:docker storage:nas replicate:no';

  test.each(['8.4', '9.2'] as const)('is cloned to another node on %s, although the answer is lost', async (pve) => {
    await open({ pve, change: onSharedStorage });
    world.simulator.loseAnswer({ method: 'POST', path: /clone/ });
    expect((await create(LINE)).state).toBe('done');
    expect(world.guest(202)).toMatchObject({ node: 'ovh1', running: true, config: { ciuser: 'oscar-hub' } });
    expect(world.guest(202)?.config['scsi0']).toContain('.qcow2');
    expect(volumesOf(202)).toHaveLength(2);
  });

  test.each([
    ['Rocky-10-GenericCloud-Base.x86_64', 'x86-64-v3'],
    ['Rocky-8-GenericCloud-Base-8.10.x86_64', 'x86-64-v2-AES'],
  ])('beside it, a VM from %s gets %s, qcow2 and the DNS of its node', async (file, cpu) => {
    const image = { ...DEMO_VM_SETTINGS.images['debian-13'], url: `https://cloud.example.org/${file}.qcow2` };
    await open({ change: onSharedStorage, vm: { images: { 'debian-13': image } } });
    await world.oscar.says('vm create builder ovh1 image:debian-13 storage:nas replicate:no');
    const { plan } = await world.becomes('waiting');
    const dns = { nameserver: '10.0.0.53 10.0.0.54', searchdomain: 'example.org' };
    expect(plan.steps[1]?.call).toMatchObject({
      params: { cpu, ...dns, scsi0: expect.stringContaining('format=qcow2') },
    });
  });

  test.each([
    ['qmclone', 'copying'],
    ['qmstart', undefined],
  ])('leaves nothing on either node when %s fails on 8.4', async (type, stage) => {
    await open({ pve: '8.4', change: onSharedStorage });
    world.simulator.onTask({ type }, { fail: 'out of space', stage });
    expect((await create(LINE)).state).toBe('failed');
    expect(remains()).toEqual([]);
  });
});

describe('a vm create that fails', () => {
  test('on an image with another checksum leaves neither file nor VM', async () => {
    const image = { ...DEMO_VM_SETTINGS.images['debian-13'], checksum: 'a'.repeat(128) };
    await open({ vm: { images: { 'debian-13': image } } });
    expect((await create('vm create builder ovh1')).state).toBe('failed');
    await world.oscar.reads('checksum mismatch');
    expect([...images(), ...remains()]).toEqual([]);
  });

  test('does not use a file that has the name of the image and another content', async () => {
    await open();
    const volid = `local:import/debian-13-${DEMO_VM_SETTINGS.images['debian-13'].checksum.slice(0, 12)}.qcow2`;
    const file = { volid, storage: 'local', node: 'ovh1', format: 'qcow2', size: 1, used: 1, ctime: 1 };
    world.simulator.world.volumes.push({ ...file, content: 'import', made: 'something else' });
    expect((await create('vm create builder ovh1')).state).toBe('failed');
    await world.oscar.reads('a different checksum', `pvesm free ${volid}`);
    expect(remains()).toEqual([]);
  });

  test.each([
    ['debian-13', 'qmcreate', 'importing'],
    ['debian-13', 'resize', 'working'],
    ['debian-13', 'qmstart', undefined],
    ['docker', 'qmclone', 'copying'],
    ['docker', 'qmstart', undefined],
  ])('from %s in its task %s leaves no VM and no disk', async (image, type, stage) => {
    await open();
    world.simulator.onTask({ type }, { fail: 'out of space', stage });
    expect((await create(`vm create builder image:${image} node:ovh4`)).state).toBe('failed');
    expect(remains()).toEqual([]);
  });

  test('on a disk that is smaller than its image makes no VM, and is refused in the plan once the image is there', async () => {
    await open();
    expect((await create('vm create builder ovh1 disk:2')).state).toBe('failed');
    await world.oscar.reads('The disk in the image needs 3 GiB', 'at least disk:3');
    expect(world.simulator.effects.all.filter(({ kind }) => kind === 'create')).toEqual([]);
    await world.oscar.says('vm create second ovh1 disk:2');
    await world.oscar.reads('second was not created', 'at least disk:3');
  });

  test('removes a clone that still has the protection of its template', async () => {
    await open();
    world.simulator.failNext({ method: 'PUT', path: /202\/config/ }, { status: 400, reason: 'bad tag' });
    expect((await create('vm create builder image:docker')).state).toBe('failed');
    expect(remains()).toEqual([]);
  });

  test.each([
    ['debian-13', 'qmcreate', 'importing'],
    ['docker', 'qmclone', 'copying'],
    ['docker', 'qmclone', 'complete'],
  ])('from %s by a %s that is killed while %s has its node remove VM and disks', async (image, type, stage) => {
    await open({ ssh: true });
    world.simulator.onTask({ type }, { kill: true, stage });
    expect(await create(`vm create builder image:${image} node:ovh4`)).toMatchObject({ state: 'failed' });
    expect(remains()).toEqual([]);
    const card = await world.oscar.reads('the task was killed', 'Removing the half-made VM 202');
    expect(card).not.toContain('qm unlock');
    expect(card).toMatch(/FAILED, undone|Undone: Creating VM 202/);
  });

  test('by a killed clone is undone although the bot ends while the node removes the VM', async () => {
    await open({ ssh: true });
    world.simulator.onTask({ type: 'qmclone' }, { kill: true, stage: 'copying' });
    world.simulator.onSsh({ verb: 'vm.discard', mode: 'run' }, { kind: 'hang', execute: true });
    await approve('vm create builder image:docker');
    await expect.poll(() => world.simulator.effects.all.map(({ kind }) => kind)).toContain('vm.discard');
    await world.oscar.reads('Undoing', 'unexpected status\nVM 202 on ovh4 is half made');
    await world.restart();
    expect(await ended()).toMatchObject({ state: 'failed', left: [] });
    expect(remains()).toEqual([]);
  });

  test('by a crash of its node is undone when that node is back', async () => {
    await open({ ssh: true });
    world.tasks.hold(() => world.guest(202)?.lock === 'clone');
    await approve('vm create builder image:docker replicate:no');
    await expect.poll(() => world.guest(202)?.lock).toBe('clone');
    await world.simulator.unplug('ovh4');
    world.tasks.release();
    await world.simulator.plug('ovh4');
    expect((await ended()).state).toBe('failed');
    expect(remains()).toEqual([]);
  });

  test('by a killed clone says what to type where the node does not allow removing it', async () => {
    await open({ ssh: true });
    const agent = world.simulator.nodeProgram('ovh4');
    agent.config = { ...agent.config!, verbs: agent.known.filter((verb) => verb !== 'vm.discard') };
    world.simulator.onTask({ type: 'qmclone' }, { kill: true, stage: 'copying' });
    expect((await create('vm create builder image:docker')).state).toBe('failed');
    await world.oscar.reads('locked (clone)', 'ssh root@ovh4 qm unlock 202', 'pvesm list local-zfs --vmid 202');
  });

  test('by a killed clone keeps a disk that another guest has got meanwhile, and says so in whole lines', async () => {
    await open({ ssh: true });
    world.simulator.onTask({ type: 'qmclone' }, { kill: true, stage: 'copying' });
    world.guest(200)!.config['unused0'] = 'local-zfs:vm-202-disk-0';
    expect((await create('vm create builder image:docker')).state).toBe('failed');
    await world.oscar.reads('and guest 200 uses it\nNext: check it on the node');
    expect(volumesOf(202).map(({ volid }) => volid)).toContain('local-zfs:vm-202-disk-0');
    await world.oscar.says(`run show ${(await world.request()).id}`);
    await world.oscar.reads('shows all records of it');
    expect(world.oscar.sees().join()).not.toContain('u{A}');
  });

  test('by a killed clone says what to type where the bot has no SSH access', async () => {
    await open();
    world.simulator.onTask({ type: 'qmclone' }, { kill: true, stage: 'copying' });
    expect((await create('vm create builder image:docker')).state).toBe('failed');
    await world.oscar.reads('locked (clone)', 'ssh root@ovh4 qm unlock 202', 'qm destroy 202');
    expect(world.guest(202)?.running).toBe(false);
  });
});

describe('vm create', () => {
  test.each([
    ['debian-13', /download-url/],
    ['debian-13', /qemu$/],
    ['debian-13', /resize/],
    ['docker', /clone/],
    ['docker', /202\/config/],
  ])('from %s makes one VM although the answer to %s is lost', async (image, path) => {
    await open();
    world.simulator.loseAnswer({ method: /resize|config/.test(path.source) ? 'PUT' : 'POST', path });
    expect((await create(`vm create builder image:${image} node:ovh4 replicate:no`)).state).toBe('done');
    expect(volumesOf(202)).toHaveLength(2);
    expect(world.guest(202)?.config['ciuser']).toBe('oscar-hub');
  });

  test('goes on after a restart of the bot during the clone', async () => {
    await open();
    world.tasks.hold(() => world.guest(202)?.lock === 'clone');
    await approve('vm create builder image:docker replicate:no');
    await expect.poll(() => world.guest(202)?.lock).toBe('clone');
    await world.restart(() => world.tasks.release());
    expect((await ended()).state).toBe('done');
    expect(volumesOf(202)).toHaveLength(2);
  });

  test('says so when the VM runs and does not answer', async () => {
    await open({ ssh: true });
    world.tasks.hold(() => world.guest(202) !== undefined);
    await approve('vm create builder ovh1 replicate:no');
    await expect.poll(() => world.guest(202)).toBeDefined();
    world.guest(202)!.dropsPings = true;
    world.tasks.release();
    await expect.poll(() => world.guest(202)?.running).toBe(true);
    world.clock.passes(100_000);
    expect((await ended()).state).toBe('done');
    await world.oscar.reads('NO answer yet', 'did not answer pings from ovh1');
  });

  test('refuses what cannot work before anything is sent', async () => {
    await open({ change: (spec) => ({ ...spec, roles: demoWorld('9.2').roles }) });
    const refusals = {
      'vm create a ovh1': ['lacks VM.Config.HWType on /vms/202 and Sys.AccessNetwork on /nodes/ovh1', 'pveum role add'],
      'vm create b image:windows': ['no image or template windows', 'image:debian-13, image:docker'],
      'vm create c image:docker disk:5': ['has 10 GiB', 'disk:10'],
      'vm create d ovh1 image:docker': ['only on shared storages', 'node:ovh4'],
      'vm create e image:docker address:10.1.0.103': ['10.1.0.103 is taken'],
      'vm create f image:docker memory:900G': ['f was not created', 'memory'],
      'vm create g image:docker vmid:150': ['from 200 to 249', 'house.vm.range'],
      'vm create j template:9000 disk:5': ['j was not created', 'template docker has 10 GiB'],
      'vm create k template:VM 9000 disk:5': ['k was not created', 'template docker has 10 GiB'],
      'vm create l template:200': ['VM 200 docker-staging is not a VM template', 'image:docker'],
      'vm create m template:local:vztmpl/debian-12-standard_12.7-1_amd64.tar.zst': ['a template for containers'],
      'vm create h person:@nina': ['not linked to a GitHub login'],
    };
    for (const [line, parts] of Object.entries(refusals)) {
      await world.oscar.says(line);
      await world.oscar.reads(...parts);
    }
    world.guest(9000)!.config['name'] = 'Golden';
    await world.oscar.says('vm create n template:golden disk:5');
    await world.oscar.reads('n was not created', 'template docker has 10 GiB');
    world.guest(9000)!.config['cicustom'] = 'user=local:snippets/user.yaml';
    await world.oscar.says('vm create i image:docker');
    await world.oscar.reads('from template 9000', 'cicustom');
    expect(world.writes()).toEqual([]);
  });

  test('gives no access without an end where the site has not allowed that', async () => {
    await open({ vm: { keysWithoutEnd: false } });
    await world.oscar.says('vm create builder');
    await world.oscar.reads('house.ssh.longest', 'keysWithoutEnd: true');
  });

  test('is followed by person remove naming the VM, by vm rename, and by vm destroy', async () => {
    await open();
    await create('vm create builder ovh1 start:no protection:no replicate:no');
    await world.alice.says('person remove person:@oscar');
    await world.alice.reads('their keys in VM 202 builder', 'their line (Notes)', 'can do nothing in Bascule');
    await world.oscar.says('rename builder runner');
    await world.oscar.reads('new SSH host keys');
    await world.oscar.runsIt('runner');
    await world.becomes('done', 'vm rename');
    expect(world.guest(202)?.config['name']).toBe('runner');
    await world.alice.says('destroy runner');
    await world.alice.confirms('202');
    await world.oscar.clicks('Approve', 'runner');
    await world.becomes('done', 'vm destroy');
    await world.alice.reads('VM 202 runner is destroyed');
    expect(remains()).toEqual([]);
  });
});
