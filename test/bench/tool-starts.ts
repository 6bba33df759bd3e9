import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { addPbsBackups } from '../../adapters/simulator/cluster/demo-past.ts';
import { splitRequestAndArchive } from '../../adapters/simulator/node-program/index.ts';
import { nodeProgram } from '../../adapters/ssh/agent/program.ts';
import { QUORUM_OK, RUN_IT } from '../../src/core/text/common-words.ts';
import { type NodeWorld, OPEN_CONFIG, openNode } from '../adapters/ssh/agent/world.ts';
import { OPS, openWorld, type World } from '../support/fakes/bot-world.ts';
import { labels } from '../support/fakes/somebody.ts';
import { startBoxedAgent, WITH_SSHD } from '../system/node/boxed-agent.ts';
import { GOALS } from './goals.ts';
import { type Row, table } from './table.ts';

/**
 * How often the five jobs start `qm`, `pct` and `pvesh`, and how long they take if a start costs a second. The whole bot
 * runs, with the real node program and a real guest agent. For another program: `node test/bench/tool-starts.ts FILE`.
 */

const VMID = 200;
const FILE = '/var/app.conf';
const LINES = [
  'quorum',
  'replication add 102 ovh3',
  'ct create shop',
  `ssh grant alice ${VMID}`,
  `file restore ${VMID} ${FILE} from:BACKUP`,
];

function countAndDelayTools(node: NodeWorld): void {
  for (const path of ['tools/qm', 'pct', 'pvesh']) {
    const note = `open my $log, '>>', '${node.folder}/starts' or die; print {$log} "${path.replace('tools/', '')} "`;
    node.write(path, node.read(path).replace('\n', `\nBEGIN { ${note}; sleep 1 }\n`));
  }
}

/** The real program gets every call. Its node has no cluster, so the bot hears its answer only about the VM. */
function passCallsToProgram({ simulator }: World, node: NodeWorld): void {
  for (const name of simulator.nodes) {
    const twin = simulator.nodeProgram(name);
    const simulated = twin.answer.bind(twin);
    twin.answer = async (input) => {
      const { verb, args } = JSON.parse(splitRequestAndArchive(input).text.toString());
      if (verb === 'backup.cover') node.write('jobs', JSON.stringify({ [args.job]: { vmid: '999' } }));
      const { answer, code } = await node.call(input);
      return args.vmid === VMID ? { stdout: `${JSON.stringify(answer)}\n`, code } : simulated(input);
    };
  }
}

/** Returns what `from:` takes for a backup that has the file. */
function addBackup(world: World): string {
  const vm = world.guest(VMID)!;
  vm.fileSystems = [{ at: 'virtio1/raw', holds: '/var' }];
  addPbsBackups(world.simulator.world, vm);
  const backup = world.simulator.world.volumes.at(-1)!;
  const root = world.simulator.disks.archived(backup);
  mkdirSync(`${root}/var`, { recursive: true });
  writeFileSync(root + FILE, 'good\n');
  return `${backup.volid.replace(/backup.*\//, '')}:virtio1.raw`;
}

async function measureJob(world: World, node: NodeWorld, line: string) {
  const { slack, oscar, nina } = world;
  const hasButton = (label: string) => slack.messages(OPS).some((card) => labels(card).includes(label));
  // The waits of a world are too short for a program that takes minutes.
  async function timed(begin: () => Promise<unknown>, isOver: () => unknown) {
    node.write('starts', '');
    const began = performance.now();
    await begin();
    while (!(await isOver())) {
      if (performance.now() - began > 300_000) throw new Error(`${line} did not end well: ${oscar.sees().at(-1)}`);
      await pause(50);
    }
    return { ms: performance.now() - began, starts: node.read('starts').match(/\w+/g) ?? [] };
  }
  const type = () => oscar.says(line);
  if (line === 'quorum') return { plan: await timed(type, () => oscar.reads(QUORUM_OK)) };
  const plan = await timed(type, () => hasButton('Approve') || hasButton(RUN_IT));
  const approve = () => (hasButton('Approve') ? nina.clicks('Approve') : oscar.runsIt());
  const run = await timed(approve, async () => (await world.request()).state === 'done');
  await world.becomes('done');
  await world.settled();
  return { plan, run };
}

export async function measureToolStarts(lines: readonly string[], program = nodeProgram()) {
  const world = await openWorld({ ssh: true, automations: [], simulator: { speed: 0, pbs: true } });
  const node = openNode();
  let vm: Awaited<ReturnType<typeof startBoxedAgent>> | undefined;
  try {
    const { config } = world.guest(VMID)!;
    config.agent = '1';
    vm = await startBoxedAgent(node, VMID, { setUp: WITH_SSHD, config: `net0: ${config['net0']}\n` });
    world.simulator.allowVms(String(VMID));
    node.allow({ ...OPEN_CONFIG, vmids: ['100-999'], vms: [VMID] });
    node.write('bascule-node', program);
    node.write('passwd', 'bascule-jump:x:999:999::/nonexistent:/usr/sbin/nologin\n');
    countAndDelayTools(node);
    passCallsToProgram(world, node);
    const backup = addBackup(world);
    const measured = [];
    for (const line of lines) measured.push(await measureJob(world, node, line.replace('BACKUP', backup)));
    return measured;
  } finally {
    await world.close();
    await vm?.stop();
    node.remove();
  }
}

/** With a line more, the program is compiled for each call as on a node, and not once for all tests. */
export async function toolStartRows(program = `${nodeProgram()}\n`): Promise<Row[]> {
  return (await measureToolStarts(LINES, program)).flatMap((job, index) =>
    (['plan', 'run'] as const).flatMap((phase): Row[] => {
      if (!job[phase]) return [];
      const { starts, ms } = job[phase];
      const what = `${LINES[index]}, ${phase}: starts of ${[...new Set(starts)].join(', ') || 'qm, pct, pvesh'}`;
      return [
        { what, measured: starts.length, unit: 'calls', aim: GOALS.toolStarts[phase] },
        { what: '  time, at a second for each start', measured: ms, unit: 'ms' },
      ];
    }),
  );
}

if (import.meta.main) {
  const [file] = process.argv.slice(2);
  process.stdout.write(`${table(await toolStartRows(file && readFileSync(file, 'utf8')))}\n`);
}
