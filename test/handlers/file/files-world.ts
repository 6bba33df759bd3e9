import { chmodSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import type { WorldOptions } from '../../support/fakes/bot-world.ts';
import { endOf } from '../../support/fakes/request-end.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

export const CONF = '/etc/nginx/nginx.conf';
export const OLD = 'manual-by-admin';
/** With a released node program a plan takes dozens of calls, and the volumes are copied for each. */
const PLAN_WITHIN_MS = 180_000;

/** A bot and the real files of CT 103, which runs on ovh2, is replicated to ovh3, and has snapshots and backups. */
export async function openFilesWorld(options: WorldOptions = {}) {
  const world = await openTestWorld({ ssh: true, simulator: { speed: 0, pbs: true, past: true }, ...options });
  const place = (path: string): string => join(world.simulator.files(103), path);
  const text = (path: string): string => readFileSync(place(path), 'utf8');
  /** The names beside nginx.conf that are like this. */
  const beside = (like: RegExp): string[] => readdirSync(place(dirname(CONF))).filter((name) => like.test(name));
  const now = (): string => text(CONF);
  /** It waited one hour and more for an answer in the version before the mistake. */
  const was = (): string => readFileSync(join(world.simulator.snapshotFiles(103, OLD), CONF), 'utf8');
  async function restores(line = `file restore vmid:103 path:${CONF} from:${OLD}`): Promise<RequestRecord> {
    await world.oscar.says(line);
    await world.oscar.runsIt('restore');
    return endOf(world, 'file restore');
  }
  /** In place, which takes somebody else's word. */
  async function overwrites(): Promise<RequestRecord> {
    await world.oscar.says(`file restore vmid:103 path:${CONF} from:${OLD} overwrite:yes`);
    await world.nina.clicks('Approve', 'restore');
    return endOf(world, 'file restore');
  }
  return { world, place, text, beside, now, was, restores, overwrites };
}

/** The same, for what a restore may open up: access that was taken away, and copies that others can read. */
export async function openRestoreRequests() {
  const { world, place: live } = await openFilesWorld();
  let newest: string | undefined;
  const saved = (path: string): string => join(world.simulator.snapshotFiles(103, OLD), path);
  const beside = (path: string, kind: string): string =>
    join(dirname(live(path)), readdirSync(dirname(live(path))).find((name) => name.includes(`.${kind}-`))!);
  /** The card of that request, and whether policies were asked about it as about `ssh grant`. */
  async function asks(line: string) {
    const command = line.split(' ').slice(0, 2).join(' ');
    await world.oscar.says(line);
    const request = await world.slack.waitFor(
      async () => {
        const found = await world.request(command).catch(() => undefined);
        return found?.state === 'waiting' && found.id !== newest ? found : undefined;
      },
      line,
      PLAN_WITHIN_MS,
    );
    newest = request.id;
    const card = await world.oscar.reads(request.id);
    const isGrant = request.plan.guests?.some(({ actions }) => actions.some(({ action }) => action === 'ssh.grant'));
    return { id: request.id, card, isGrant };
  }
  async function ends(id: string): Promise<void> {
    await world.slack.waitFor(async () => ((await world.store.request(id))?.state === 'done' ? true : undefined), id);
    await world.settled();
  }
  const restore = (path: string, more = '', from = OLD) =>
    asks(`file restore vmid:103 path:${path} from:${from} ${more}`);
  return { world, live, saved, beside, asks, ends, restore };
}

export const BESIDE = /^nginx\.conf\.restored-\d{8}T\d{6}Z$/;
export const UNDONE = /^nginx\.conf\.undone-\d{8}T\d{6}Z$/;

/** Everything below a folder with its text, so that nothing can change unseen. */
export function everything(folder: string): Record<string, string> {
  const files: Record<string, string> = {};
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true }))
    if (entry.isFile())
      files[join(entry.parentPath, entry.name)] = readFileSync(join(entry.parentPath, entry.name), 'latin1');
  return files;
}

export function put(place: string, text = place): void {
  mkdirSync(dirname(place), { recursive: true });
  writeFileSync(place, text);
  chmodSync(place, 0o644);
}
