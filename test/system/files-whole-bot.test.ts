import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { addPbsBackups } from '../../adapters/simulator/cluster/demo-past.ts';
import { demoWorld } from '../../adapters/simulator/cluster/demo-world.ts';
import { splitRequestAndArchive } from '../../adapters/simulator/node-program/index.ts';
import { type NodeWorld, OPEN_CONFIG, openNode } from '../adapters/ssh/agent/world.ts';
import { openWorld, type World } from '../support/fakes/bot-world.ts';
import { answerTo, carriesOut } from '../support/fakes/file-requests.ts';
import { useRealTime } from '../support/setup/time.ts';
import { startBoxedAgent } from './node/boxed-agent.ts';
import { openRealNode, type RealNode, ran, reasonToSkip, STAGE_TIMEOUT, sh, VMID } from './node/real-node.ts';

/** From the chat to the bytes: the real node program answers the file verbs, and the simulator all else. */

useRealTime();

let world: World;

function answerFileVerbs(vmid: number, program: (input: Buffer) => Promise<{ stdout: string; code: number }>): void {
  const agent = world.simulator.nodeProgram(world.guest(vmid)!.node);
  const simulated = agent.answer.bind(agent);
  agent.answer = (input) => {
    const { verb, args } = JSON.parse(splitRequestAndArchive(input).text.toString());
    return verb.startsWith('file.') && args.vmid === vmid ? program(input) : simulated(input);
  };
}

function write(place: string, text: string, mode = 0o644): void {
  mkdirSync(dirname(place), { recursive: true });
  writeFileSync(place, text, { mode });
}

/** Puts a good file into a new backup on the Backup Server, and returns the name of that. */
function backUp(vmid: number, path: string): string {
  addPbsBackups(world.simulator.world, world.guest(vmid)!);
  const backup = world.simulator.world.volumes.at(-1)!;
  write(world.simulator.disks.archived(backup) + path, 'good\n', 0o640);
  return backup.volid.replace(/backup.*\//, '');
}

function describeFile(place: string): string {
  const { uid, mode } = statSync(place);
  return `${readFileSync(place, 'utf8').trim()} ${uid} ${(mode & 0o777).toString(8)}`;
}

describe.skipIf(reasonToSkip())('the whole bot with the real node program', () => {
  beforeAll(async () => {
    const spec = demoWorld();
    spec.storages.push({ id: 'store', type: 'btrfs', content: ['rootdir', 'backup'] });
    spec.guests?.push({ vmid: VMID, name: 'site', node: 'ovh1', storage: 'store' });
    // In real time, a schedule could post its card where a test expects an answer.
    world = await openWorld({ ssh: true, automations: [], simulator: { speed: 0, pbs: true, world: spec } });
  });
  afterAll(() => world.close());

  describe('in a VM', () => {
    const path = '/var/www/été {1}.php';
    let node: NodeWorld;
    let vm: Awaited<ReturnType<typeof startBoxedAgent>>;
    let from: string;
    beforeAll(async () => {
      node = openNode();
      node.allow({ ...OPEN_CONFIG, vmids: [200], vms: [200] });
      // This is the way through qm. vm-files.test.ts takes the agent's socket.
      vm = await startBoxedAgent(node, 200, { hasSocket: false });
      world.simulator.allowVms('200');
      world.guest(200)!.fileSystems = [{ at: 'virtio1/raw', holds: '/var' }];
      from = `${backUp(200, path)}:virtio1.raw`;
      answerFileVerbs(200, async (input) => {
        const { answer, code } = await node.call(input);
        return { stdout: `${JSON.stringify(answer)}\n`, code };
      });
    });
    afterAll(async () => {
      await vm?.stop();
      node.remove();
    });

    test('a file from a Backup Server is compared and saved as a copy, and that is undone', async () => {
      write(vm.root + path, 'broken\n');
      const compared = await answerTo(world, `file show 200 "${path}" ${from} reveal:changed-lines`);
      expect(compared).toMatch(/-good\n\+broken/);
      const { id } = await carriesOut(world, () => world.oscar.clicks('Save a copy'));
      const folder = dirname(vm.root + path);
      expect(readdirSync(folder).map((name) => describeFile(`${folder}/${name}`))).toEqual([
        'broken 0 644',
        'good 0 600',
      ]);
      await carriesOut(world, `file undo ${id}`, 'file undo');
      expect(readdirSync(folder)[1]).toContain('.undone-');
    });
  });

  describe('in a container whose volume is an image', () => {
    const path = '/image/site/settings';
    const script = new URL('node/storages.sh', import.meta.url).pathname;
    let realNode: RealNode;
    let root: string;
    let from: string;
    beforeAll(async () => {
      realNode = await openRealNode();
      realNode.container('stop');
      sh('bash', script, String(VMID), 'make');
      root = `/proc/${sh('lxc-info', '-n', String(VMID), '-pH').trim()}/root`;
      from = backUp(VMID, path);
      answerFileVerbs(VMID, async (input) => {
        const { stdout, code } = await ran('/usr/local/sbin/bascule-node', [], input);
        return { stdout, code };
      });
    }, STAGE_TIMEOUT);
    afterAll(async () => {
      if (realNode) sh('bash', script, String(VMID), 'remove');
      await realNode?.close();
    });

    test('a deleted file comes from a Backup Server, with the owner that a snapshot knows', async () => {
      rmSync(root + path);
      // The first download is that of the folder, which would tell the owner.
      world.simulator.onRequest({ path: /file-restore\/download/ }, { kind: 'answer', status: 500, reason: 'failed' });
      await carriesOut(world, `file restore ${VMID} ${path} ${from}`);
      expect(describeFile(root + path)).toBe('good 100033 640');
    });

    test('a folder is replaced from a Backup Server, and given back', async () => {
      const { id } = await carriesOut(world, `file restore ${VMID} /image/site ${from} overwrite:yes`);
      expect(readdirSync(`${root}/image/site`)).toEqual(['settings']);
      await carriesOut(world, `file undo ${id}`, 'file undo');
      expect(readdirSync(`${root}/image/site`)).toContain('tool');
    });
  });
});
