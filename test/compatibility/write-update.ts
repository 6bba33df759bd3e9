import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { packagesOf } from '../../adapters/simulator/systems/packages.ts';
import { openWorld } from '../support/fakes/bot-world.ts';

/**
 * Writes `update-begun.json`: the rows of an update whose bot ends while apt works on the first node, and the packages
 * of its nodes once apt is done. Copy this file into a checkout of 0.3.0 and run it there.
 */
const NODES = ['ovh2', 'ovh4'];

const world = await openWorld({ ssh: true, automations: [], simulator: { speed: 1000 } });
const packages = (node: string) => packagesOf(world.simulator.world, node);
const installation = () => [...packages('ovh2').installations.values()][0];

world.tasks.hold(() => installation() !== undefined);
await world.oscar.says(`node update ${NODES.join()}`);
await world.nina.clicks('Approve');
await world.slack.waitFor(() => installation() !== undefined, 'apt to begin');
await world.restart(async () => {
  const db = new DatabaseSync('file' in world.config.store ? world.config.store.file : '', { readOnly: true });
  const tables = ['requests', 'votes', 'steps', 'slots'].map((name) => [
    name,
    db.prepare(`select * from ${name}`).all(),
  ]);
  db.close();
  world.tasks.release();
  await world.slack.waitFor(() => installation()?.state === 'done', 'apt to end');
  const nodes = NODES.map((node) => {
    const { offered, lists, kernels, installations } = packages(node);
    return { node, offered, lists, kernels, installations: [...installations] };
  });
  const state = { at: world.clock.now(), tables: Object.fromEntries(tables), nodes };
  writeFileSync(join(import.meta.dirname, 'update-begun.json'), `${JSON.stringify(state, null, 2)}\n`);
});
await world.close();
