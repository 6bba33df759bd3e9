import { parseArgs } from 'node:util';
import { startControlServer } from './control.ts';
import {
  DEFAULT_PVE,
  SITE_WORLDS,
  type SimulatedPveVersion,
  type SimulatedSiteName,
  type Simulator,
  startSimulator,
} from './index.ts';

const usage = `npm run simulator -- [--site NAME] [--pve 8.4|9.2|9.3] [--port 0] [--host 127.0.0.1] [--own-addresses] [--task-ms 400] [--speed 10] [--json] [--control]

  --site     demo: four nodes with ZFS (default); homelab: one node with LVM-thin and DHCP;
             one-host: the same with mostly VMs; two-nodes: those guests, replicated with ZFS;
             company: three nodes with Ceph, VLANs and an SDN vnet;
             untidy: three nodes with one guest of each awkward kind
  --pve      version of Proxmox VE to simulate (default 9.2)
  --port     port of the first node; 0 is any free port, as for the other nodes
  --host     address to listen on
  --own-addresses  each node listens on an address of its own, 127.0.0.11 and so on (Linux)
  --task-ms  how long a normal task takes, in milliseconds
  --speed    HA and the replication scheduler run this many times faster than Proxmox; 0 stops them
  --json     print one line of JSON instead of text
  --control  also open a plain HTTP port on loopback for tests: see README.md`;

function readOptions() {
  const { values } = parseArgs({
    options: {
      site: { type: 'string', default: 'demo' },
      pve: { type: 'string', default: DEFAULT_PVE },
      port: { type: 'string', default: '0' },
      host: { type: 'string', default: '127.0.0.1' },
      'own-addresses': { type: 'boolean', default: false },
      'task-ms': { type: 'string', default: '400' },
      speed: { type: 'string', default: '10' },
      json: { type: 'boolean', default: false },
      control: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  const readNumber = (name: 'port' | 'task-ms' | 'speed') => {
    const value = Number(values[name]);
    if (!Number.isFinite(value) || value < 0) throw new Error(`--${name} must be a number of 0 or more`);
    return value;
  };
  if (!['8.4', '9.2', '9.3'].includes(values.pve)) throw new Error('--pve must be 8.4, 9.2 or 9.3');
  if (!Object.hasOwn(SITE_WORLDS, values.site))
    throw new Error(`--site must be one of ${Object.keys(SITE_WORLDS).join(', ')}`);
  return {
    ...values,
    site: values.site as SimulatedSiteName,
    pve: values.pve as SimulatedPveVersion,
    port: readNumber('port'),
    taskMs: readNumber('task-ms'),
    speed: readNumber('speed'),
  };
}

function describeSimulator(simulator: Simulator): string {
  const first = simulator.nodes[0] as string;
  const nodes = simulator.nodes.map((node) => `  ${node}  ${simulator.url(node)}`);
  const tokens = Object.values(simulator.tokens).map((token) => `  PVEAPIToken=${token}`);
  return [
    `Simulated Proxmox VE ${simulator.pve} is running. Press Ctrl-C to stop it; its data is not kept.`,
    'Nodes:',
    ...nodes,
    `Certificate SHA-256: ${simulator.fingerprint}`,
    'Tokens:',
    ...tokens,
    'Try:',
    `  curl -k -H 'Authorization: PVEAPIToken=${Object.values(simulator.tokens)[0]}' ${simulator.url(first)}/api2/json/cluster/status`,
  ].join('\n');
}

async function main(): Promise<void> {
  const options = readOptions();
  if (options.help) {
    console.log(usage);
    return;
  }
  const { pve, port, host, taskMs, speed } = options;
  const world = SITE_WORLDS[options.site](pve);
  const simulator = await startSimulator({
    pve,
    world,
    port,
    host,
    taskMs,
    speed,
    ownAddresses: options['own-addresses'],
  });
  const control = options.control ? await startControlServer(simulator) : undefined;
  if (options.json) {
    const urls = Object.fromEntries(simulator.nodes.map((node) => [node, simulator.url(node)]));
    console.log(
      JSON.stringify({
        pve,
        urls,
        fingerprint: simulator.fingerprint,
        tokens: simulator.tokens,
        control: control?.url,
      }),
    );
  } else {
    console.log(describeSimulator(simulator));
    if (control) console.log(`Control (for tests): ${control.url}`);
  }
  const stop = () => {
    void Promise.all([simulator.close(), control?.close()]).then(() => process.exit(0));
  };
  process.once('SIGINT', stop);
  process.once('SIGTERM', stop);
}

try {
  await main();
} catch (error) {
  console.error(`${(error as Error).message}\n\n${usage}`);
  process.exitCode = 1;
}
