import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { Readable } from 'node:stream';
import { sql } from 'kysely';
import { restoreKeyFiles } from '../../adapters/key-files/index.ts';
import { connectProxmox } from '../../adapters/proxmox/index.ts';
import type { SimulatorClock } from '../../adapters/simulator/cluster/types.ts';
import { dumpStore, loadStore } from '../../adapters/store/backup.ts';
import { openPostgres } from '../../adapters/store/postgres.ts';
import { readStoredPlan } from '../../adapters/store/rows.ts';
import { systemClock } from '../../src/core/clock.ts';
import { type Effect, fillPlaceholders, type Json, type Plan } from '../../src/core/plans/plan.ts';
import { createAuditSealer } from '../../src/core/store/audit-chain.ts';
import { openWorld, type World } from '../support/fakes/bot-world.ts';
import { AUDIT_KEY, fill, type Rest } from './store-fixture.ts';

/** The bot of today on the store of a release, in the channel and between the nodes that its bot left. */

export interface UpgradedWorld {
  readonly world: World;
  readonly rest: Rest;
  /** The requests of the release by the name of their guest, as it stored them. */
  readonly runs: ReadonlyMap<string, Run>;
}

interface Run {
  readonly id: string;
  readonly state: string;
  readonly approvedAt: number;
  readonly plan: Plan;
  readonly steps: readonly { readonly n: number; readonly state: string; readonly upid: string | null }[];
}

export interface OpenOptions {
  /** Did Proxmox carry out the call whose answer the old bot did not live to see? */
  readonly tookEffect: boolean;
  /** What goes wrong in the cluster once today's bot takes over. */
  readonly trouble?: (world: World) => void;
  /** An empty database, instead of SQLite. */
  readonly url?: string;
}

/** Formats of the store that were released, as names of folders. */
export const stores = readdirSync(import.meta.dirname).filter((name) => /^store-\d+$/.test(name));

export async function openUpgradedWorld(
  store: string,
  { tookEffect, trouble, url }: OpenOptions,
): Promise<UpgradedWorld> {
  const folder = join(import.meta.dirname, store);
  const rest = JSON.parse(readFileSync(join(folder, 'rest.json'), 'utf8')) as Rest;
  // All live a minute after the old bot ended: a longer absence would end its runs.
  const back = rest.at + 60_000 - Date.now();
  const world = await openWorld({
    ssh: true,
    automations: [],
    sealer: createAuditSealer(AUDIT_KEY),
    simulator: { asRecorded: true, speed: 0, clock: clockAt(back) },
    ...(url === undefined ? {} : { store: { url } }),
  });
  const runs = new Map<string, Run>();
  await world.restart(async () => {
    world.clock.passes(back);
    world.slack.world.messages.push(...structuredClone(rest.posted));
    // The same workspace: what people do has ids that the old bot has not seen.
    for (let used = 0; used < 1000; used += 1) world.slack.world.newId('');
    restoreKeyFiles(world.config.keys, rest.keys);
    const file = join(dirname(world.config.keys), url === undefined ? 'bascule.sqlite' : 'released.sqlite');
    rmSync(`${file}-wal`, { force: true });
    makeSqlite(`${file}.factors`, join(folder, 'factors.sql'));
    makeSqlite(file, join(folder, 'store.sql'));
    for (const run of runsOf(file)) runs.set(run.plan.target.name, run);
    await carryOut([...runs.values()], world, tookEffect);
    fill(world.simulator, 0.92);
    trouble?.(world);
    if (url !== undefined) await intoPostgres(file, url);
  });
  return { world, rest, runs };
}

const clockAt = (ahead: number): SimulatorClock => ({
  now: () => Date.now() + ahead,
  after(ms, run) {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  },
});

export function makeSqlite(file: string, text: string): void {
  rmSync(file, { force: true });
  const db = new DatabaseSync(file);
  db.exec(`begin;\n${readFileSync(text, 'utf8')}commit;`);
  db.close();
}

async function intoPostgres(file: string, url: string): Promise<void> {
  const { db } = openPostgres(url);
  await sql`drop schema public cascade`.execute(db);
  await sql`create schema public`.execute(db);
  await db.destroy();
  const lines: string[] = [];
  await dumpStore({ file }, async (line) => void lines.push(line));
  await loadStore({ url }, Readable.from(lines));
}

/** Past today's store, which would migrate. */
function runsOf(file: string): readonly Run[] {
  const db = new DatabaseSync(file, { readOnly: true });
  try {
    const rows = db.prepare('select id, state, approved_at, plan_json from requests order by created_at').all();
    const steps = db.prepare('select n, state, upid from steps where request = ? order by n');
    return rows.map(({ id, state, approved_at, plan_json }) => ({
      id: String(id),
      state: String(state),
      approvedAt: Number(approved_at),
      plan: readStoredPlan(String(plan_json)),
      steps: steps.all(String(id)) as unknown as Run['steps'],
    }));
  } finally {
    db.close();
  }
}

/** The cluster has gone on without the bot: what it was told to do is done, under the task ids in the journal. */
async function carryOut(runs: readonly Run[], { config, simulator }: World, tookEffect: boolean): Promise<void> {
  const { urls, token, fingerprints = [] } = config.clusters['off']!;
  const { writer, close } = connectProxmox({ name: 'off', urls, token, tls: { fingerprints }, clock: systemClock });
  for (const { id: run, approvedAt, plan, steps } of runs.filter(({ state }) => state === 'running')) {
    for (const { n, upid } of steps) {
      if (upid === null && !tookEffect) continue;
      const call = fillPlaceholders(plan.steps[n]!.call as unknown as Json, { run, approvedAt }) as unknown as Effect;
      const answer = await writer.send(call);
      await writer.followTask(answer.upid!);
      const done = simulator.tasks.find(answer.upid!)!;
      if (upid !== null) Object.assign(done, { upid });
    }
  }
  await close();
}
