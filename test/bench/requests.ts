import { demoWorld } from '../../adapters/simulator/cluster/demo-world.ts';
import type { WorldSpec } from '../../adapters/simulator/cluster/types.ts';
import { openWorld } from '../support/fakes/bot-world.ts';
import type { Row } from './table.ts';

/** How much monitoring asks of a calm cluster, counted by the simulator during an hour after the first look. */

const LOOK_MS = 10_000;
const GUESTS_OF_A_NODE = 10;

export async function requestRows(): Promise<Row[]> {
  return [...(await rowsOf(3)), ...(await rowsOf(30))];
}

/** One guest in five is a VM with a guest agent, and each guest is replicated to the next node. */
function calmWorld(size: number): WorldSpec {
  const { cluster, storages, users, roles, tokens, acl } = demoWorld();
  const nodes = Array.from({ length: size }, (_, n) => ({ name: `node${n + 1}` }));
  const guests = Array.from({ length: size * GUESTS_OF_A_NODE }, (_, n) => ({
    vmid: 101 + n,
    name: `guest${n}`,
    node: nodes[n % size]!.name,
    ...(n % 5 === 0 ? { kind: 'qemu' as const, config: { agent: 1 } } : {}),
  }));
  const replication = guests.map(({ vmid }, n) => ({ id: `${vmid}-0`, target: nodes[(n + 1) % size]!.name }));
  return { cluster, storages, users, roles, tokens, acl, nodes, guests, replication };
}

async function rowsOf(size: number): Promise<Row[]> {
  const world = await openWorld({
    ssh: true,
    automations: [],
    simulator: { speed: 0, world: calmWorld(size) },
    cluster: { house: {} },
  });
  const { simulator } = world;
  const watch = async (minutes: number) => {
    for (let passed = 0; passed < minutes * 60_000; passed += LOOK_MS) {
      world.clock.passes(LOOK_MS);
      world.tasks.passes(LOOK_MS);
      simulator.haRound();
      simulator.replicationRound();
      await world.polls();
    }
  };
  try {
    await watch(5);
    const before = { api: simulator.requests.length, ssh: simulator.sshCalls.length };
    await watch(60);
    const of = `${size} nodes with ${size * GUESTS_OF_A_NODE} guests`;
    return [
      { what: `requests to the API, ${of}`, measured: (simulator.requests.length - before.api) / 60, unit: 'a minute' },
      { what: `calls over SSH, ${of}`, measured: (simulator.sshCalls.length - before.ssh) / 60, unit: 'a minute' },
    ];
  } finally {
    await world.close();
  }
}
