import { chmodSync, existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { type Simulator, startSimulator } from '../../../../../adapters/simulator/index.ts';
import { UNWORDED_NEXT } from '../../../../../adapters/simulator/node-program/answer.ts';
import { nodeProgramSha256, nodeVerbs } from '../../../../../adapters/ssh/agent/program.ts';
import { GUEST_IN_CLUSTER, HERE, type, vmid, withOvh2 } from '../guest-in-cluster.ts';
import {
  breaking,
  type Call,
  CT,
  CT_CONFIG,
  eachTestHasNode,
  expectFailure,
  expectRefusal,
  FOLDER,
  failing,
  type Given,
  GONE,
  give,
  node as guardedNode,
  instead,
  type Row,
  VOLUME,
} from '../scenario.ts';
import { openTestNode } from '../test-node.ts';
import { type NodeWorld, OPEN_CONFIG } from '../world.ts';

/** Guests of a node that is off: the program on ovh1 and its stand-in give the same answers in the same world. */
describe('on a node that has a twin', () => {
  let node: NodeWorld;
  let simulator: Simulator;
  const conf =
    'hostname: web\nnet0: name=eth0,bridge=vmbr0,ip=10.1.0.103/24,ip6=fd00::103/64\nnet1: name=eth1,ip=dhcp,ip6=auto\nrootfs: local-zfs:subvol-103-disk-0,size=8G\n';
  const IP = '10.0.0.2';
  const REPLICA = 'rpool/data/subvol-103-disk-0';

  beforeEach(async () => {
    simulator = await startSimulator({
      world: {
        cluster: 'off',
        nodes: [{ name: 'ovh1' }, { name: 'ovh2', ip: IP }, { name: 'ovh3' }],
        storages: [{ id: 'local-zfs', type: 'zfspool', content: ['rootdir'], total: 1e12 }],
        guests: [{ vmid: 103, node: 'ovh2', name: 'web' }],
        replication: [{ id: '103-0', target: 'ovh1' }],
      },
      speed: 0,
      ssh: { programSha256: nodeProgramSha256() },
    });
    const guest = simulator.world.guest(103)!;
    guest.config = {
      hostname: 'web',
      net0: 'name=eth0,bridge=vmbr0,ip=10.1.0.103/24,ip6=fd00::103/64',
      net1: 'name=eth1,ip=dhcp,ip6=auto',
      rootfs: 'local-zfs:subvol-103-disk-0,size=8G',
    };
    node = openTestNode();
    node.allow({ ...OPEN_CONFIG, verbs: nodeVerbs() });
    for (const name of ['ovh1', 'ovh2'])
      for (const folder of ['lxc', 'qemu-server'])
        mkdirSync(join(node.folder, 'nodes', name, folder), { recursive: true });
    node.write('nodes/ovh2/lxc/103.conf', `${conf}\n[s1]\nlock: backup\n`);
    node.write('corosync.conf', `nodelist {\n  node {\n    name: ovh2\n    nodeid: 2\n    ring0_addr: ${IP}\n  }\n}\n`);
    node.write('state', 'STOPPED\n');
    node.write('datasets', `${REPLICA}\tfilesystem\t1\t1\tyes\t/x\t1000\n`);
    node.write('snapshots', `${REPLICA}@__replicate_103-0_1795000000__\t1795000000\t1\t1\t7\t0\n`);
    members({ ovh2: true });
  });
  afterEach(() => simulator.close());

  /** What the cluster file system and corosync say on ovh1. */
  function members({ ovh2, quorate = true }: { ovh2: boolean; quorate?: boolean }, corosync = ovh2): void {
    const row = (id: number, online: boolean) => ({ id, online: online ? 1 : 0, ip: `10.0.0.${id}` });
    node.write(
      'members',
      JSON.stringify({
        nodename: 'ovh1',
        version: 3,
        cluster: { name: 'off', version: 3, nodes: 3, quorate: quorate ? 1 : 0 },
        nodelist: { ovh1: row(1, true), ovh2: row(2, ovh2), ovh3: row(3, quorate) },
      }),
    );
    const line = (id: number) => `         ${id}          1         NR 10.0.0.${id}${id === 1 ? ' (local)' : ''}`;
    const rows = [1, ...(corosync ? [2] : []), ...(quorate ? [3] : [])].map((id) =>
      line(id).replace(/^ +(\d)/, '0x0000000$1'),
    );
    node.write('said', `Quorate:          Yes\n    Nodeid      Votes    Qdevice Name\n${rows.join('\n')}\n`);
    node.write('quorumtool', '#!/bin/sh\ncat "$(dirname "$0")/said"\n');
    chmodSync(join(node.folder, 'quorumtool'), 0o755);
  }

  async function off(): Promise<void> {
    await simulator.unplug('ovh2');
    members({ ovh2: false });
  }

  async function both(verb: string, args: object, mode = 'run') {
    const request = { v: 1, id: 'run-1', verb, mode, args: { vmid: 103, type: 'lxc', ...args } };
    const [stand, real] = [
      JSON.parse((await simulator.nodeProgram('ovh1').answer(Buffer.from(JSON.stringify(request)))).stdout),
      (await node.call(request)).answer,
    ];
    if (stand.error?.next === UNWORDED_NEXT) expect(stand.error.kind).toBe(real.error?.kind);
    else if (mode === 'dry-run') expect(stand.result.would).toHaveLength(real.result.would.length);
    else expect(stand).toEqual(real);
    return real.result ?? real.error;
  }

  const from = { from: 'ovh2' };

  describe('the guest of a node that is off', () => {
    test('is taken over: its one file is moved, and a repeat changes nothing', async () => {
      await off();
      expect(await both('guest.lost', from)).toMatchObject({
        quorate: true,
        member: false,
        config: { hostname: 'web' },
      });
      expect((await both('guest.adopt', from, 'dry-run')).would).toHaveLength(1);
      expect((await both('guest.adopt', from, 'probe')).state).toBe('absent');
      expect(await both('guest.adopt', from)).toMatchObject({ node: 'ovh1', changed: true });
      expect(node.read('nodes/ovh1/lxc/103.conf')).toContain(conf);
      expect(existsSync(join(node.folder, 'nodes/ovh2/lxc/103.conf'))).toBe(false);
      expect((await both('guest.adopt', from, 'probe')).state).toBe('already');
      expect(await both('guest.adopt', from)).toMatchObject({ changed: false });
    });

    test('is refused while the node is a member, for the cluster file system or for corosync', async () => {
      expect((await both('guest.adopt', from)).why).toBe('ovh2 is a member of the cluster');
      members({ ovh2: false }, true);
      expect((await node.ask('guest.adopt', { vmid: 103, type: 'lxc', ...from })).answer.error.why).toContain('member');
      expect(existsSync(join(node.folder, 'nodes/ovh2/lxc/103.conf'))).toBe(true);
    });

    test('is refused while the node or the guest still answers', async () => {
      await off();
      for (const [address, why] of [
        [IP, `ovh2 still answers at ${IP}, so its guests may run`],
        ['10.1.0.103', '10.1.0.103 still answers, the address of guest 103'],
        ['fd00::103', 'fd00::103 still answers, the address of guest 103'],
      ] as const) {
        simulator.nodeProgram('ovh1').answering.clear();
        simulator.nodeProgram('ovh1').answering.add(address);
        node.write('answering', `${address}\n`);
        expect((await both('guest.adopt', from)).why).toBe(why);
      }
    });

    test('is refused when the node comes back while it is asked', async () => {
      await off();
      members({ ovh2: true });
      node.write('back', node.read('members'));
      members({ ovh2: false });
      node.write('ping', '#!/bin/sh\nhere=$(dirname "$0")\ncat "$here/back" >"$here/members"\nexit 1\n');
      const { answer } = await node.ask('guest.adopt', { vmid: 103, type: 'lxc', ...from });
      expect(answer.error.why).toBe('ovh2 is a member of the cluster');
      expect(existsSync(join(node.folder, 'nodes/ovh2/lxc/103.conf'))).toBe(true);
    });

    test('is refused without quorum, for another kind, and for nodes and guests that there are not', async () => {
      await off();
      expect((await both('guest.adopt', { ...from, type: 'qemu' })).kind).toBe('not-found');
      expect((await both('guest.adopt', { from: 'ovh9' })).why).toBe('there is no node ovh9 in this cluster');
      expect((await both('guest.adopt', { from: '../ovh2' })).kind).toBe('bad-input');
      expect((await both('guest.lost', { ...from, vmid: 104 })).kind).toBe('not-found');
      await simulator.unplug('ovh3');
      members({ ovh2: false, quorate: false });
      expect((await both('guest.adopt', from)).why).toBe('ovh1 has no quorum');
    });

    test('raw lines that tie it to its node are told, without secrets', async () => {
      await off();
      const raw = 'lxc.environment: KEY=secret\nlxc.mount.entry: //nas/a a cifs user=a,password=secret 0 0\n';
      node.write('nodes/ovh2/lxc/104.conf', `cores: 2\n${raw}[old]\nlxc.idmap: u 0 0 1\n`);
      const { answer } = await node.ask('guest.lost', { vmid: 104, type: 'lxc', ...from });
      expect(answer.result.config).toEqual({ cores: '2', lxc0: 'lxc.mount.entry: //nas/a a cifs user=a, 0 0' });
    });

    test('passwords for cloud-init are not told', async () => {
      await off();
      node.write(
        'nodes/ovh2/qemu-server/104.conf',
        'name: vm\ncipassword: $5$secret\nscsi0: local-zfs:vm-104-disk-0\n',
      );
      const { answer } = await node.ask('guest.lost', { vmid: 104, type: 'qemu', ...from });
      expect(answer.result.config).toEqual({ name: 'vm', scsi0: 'local-zfs:vm-104-disk-0' });
    });
  });

  test('a config is set aside and swapped back, each by the digest that it has told', async () => {
    await off();
    const ask = (verb: string, args: object, mode = 'run') => ({
      v: 1,
      id: 'run-1',
      verb,
      mode,
      args: { vmid: 103, type: 'lxc', ...args },
    });
    const programs = [
      async (request: object) =>
        JSON.parse((await simulator.nodeProgram('ovh1').answer(Buffer.from(JSON.stringify(request)))).stdout),
      async (request: object) => (await node.call(request)).answer,
    ];
    const transcripts: string[] = [];
    for (const program of programs) {
      const lost = ask('guest.lost', { ...from, aside: true });
      const aside = (await program(lost)).result.digest;
      const answers: unknown[] = [];
      for (const [verb, place] of [
        ['guest.adopt', from],
        ['guest.return', { to: 'ovh2' }],
      ] as const) {
        for (const mode of ['probe', 'run', 'run', 'probe'])
          answers.push((await program(ask(verb, { ...place, aside }, mode))).result);
        answers.push((await program(lost)).result);
      }
      transcripts.push(JSON.stringify(answers).replaceAll(aside, 'DIGEST'));
    }
    const [stand, real] = transcripts.map((text) => JSON.parse(text));
    expect(stand).toEqual(real);
    expect(real[4].kept).toMatchObject([{ file: '103.conf.kept-1', digest: 'DIGEST' }]);
    expect(real[9]).toMatchObject({ digest: 'DIGEST', kept: [] });
  });

  describe('giving it back', () => {
    const to = { to: 'ovh2' };
    beforeEach(async () => {
      await off();
      simulator.disks.on('ovh1', 103)[0]!.add('__replicate_103-0_1795000000__', 1_795_000_000, 'job');
      await both('guest.adopt', from);
    });

    test('works while nothing was written here', async () => {
      expect(await both('guest.return', to)).toMatchObject({ node: 'ovh2', changed: true });
      expect((await both('guest.return', to, 'probe')).state).toBe('already');
      expect(node.read('nodes/ovh2/lxc/103.conf')).toContain(conf);
    });

    test('is refused when somebody starts it while its disks are checked', async () => {
      const starts = `open my $state, '>', dirname($0) . '/state' or die; print {$state} "RUNNING\n"; close $state;`;
      const get = "if ($verb eq 'get') {";
      node.write(
        'zfs',
        node.read('zfs').replace(get, () => `${get} ${starts}`),
      );
      const { answer } = await node.ask('guest.return', { vmid: 103, type: 'lxc', ...to });
      expect(answer.error.why).toBe('it runs here');
      expect(existsSync(join(node.folder, 'nodes/ovh1/lxc/103.conf'))).toBe(true);
    });

    test('is refused once it runs, or has written anything', async () => {
      const guest = simulator.world.guest(103)!;
      guest.running = true;
      node.write('state', 'RUNNING\n');
      expect((await both('guest.return', to)).why).toBe('it runs here');
      guest.running = false;
      node.write('state', 'STOPPED\n');
      node.write('written', '65536\n');
      simulator.effects.add({ kind: 'start', id: '103', node: 'ovh1', by: 'x', at: 0 });
      expect((await both('guest.return', to)).why).toBe(
        '65536 bytes were written to rpool/data/subvol-103-disk-0 since',
      );
      expect(existsSync(join(node.folder, 'nodes/ovh1/lxc/103.conf'))).toBe(true);
    });
  });
});

describe('guards', () => {
  const THERE = 'nodes/ovh2/lxc/103.conf';

  eachTestHasNode(GUEST_IN_CLUSTER);

  const LOST: Given = { [HERE]: GONE, [THERE]: CT_CONFIG };
  const ADOPT: Call = ['guest.adopt', { vmid, type, from: 'ovh2' }];
  const RETURN: Call = ['guest.return', { vmid, type, to: 'ovh2' }];

  // biome-ignore format: this is a table
  test.each<Row>([
    ['no guest is taken over while corosync cannot be asked', { ...LOST, 'tools/corosync-quorumtool': failing('no service') }, ADOPT, 'unavailable: corosync-quorumtool said: no service'],
    ['no guest is taken over from a node that has no address to ping', { ...LOST, ...withOvh2({ online: 0 }) }, ADOPT, 'unavailable: the addresses of ovh2 are not known'],
    ['a config that cannot be moved is not reported as moved', { ...LOST, ...breaking('rename', THERE) }, ADOPT, 'refused: cannot be moved'],
    ['no guest is given to a node that the cluster does not have', { 'nodes/ovh9/lxc': FOLDER }, ['guest.return', { vmid, type, to: 'ovh9' }], 'not-found: there is no node ovh9'],
    ['no guest is given back that is not here', { [HERE]: GONE }, RETURN, 'not-found: there is no $NODE/nodes/ovh1/lxc/103.conf'],
    ['no guest is given back whose writes ZFS cannot tell', { [CT]: 'hostname: web\n', datasets: '' }, RETURN, 'conflict: it has no ZFS volume on this node'],
    ['no guest is given back that was never replicated', { snapshots: `${VOLUME}@manual\t1795000000\t1\t1\t7\t0\n` }, RETURN, 'conflict: was never replicated'],
    ['no guest is given back while its snapshots are unknown', instead('zfs', 'snapshot', failing('I/O error')), RETURN, 'unavailable: zfs said: I/O error'],
    ['bytes written that ZFS does not tell are not zero', { written: '-\n' }, RETURN, 'unavailable: zfs said'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

  test('a config that appears here while the other node is pinged is not overwritten', async () => {
    await give({ ...LOST, 'tools/ping': `echo 'hostname: other' > $NODE/${HERE}; exit 1` });
    await expectFailure(ADOPT, 'conflict: 103.conf already');
    expect([guardedNode.read(HERE), guardedNode.read(THERE)]).toEqual(['hostname: other\n', CT_CONFIG]);
  });
});
