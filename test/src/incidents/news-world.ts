import type { News } from '../../../src/core/alerts/news.ts';
import { BACKUP_FAILED, MONITORING_STARTED, NODE_UNREACHABLE } from '../../../src/core/text/common-words.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { withWording } from '../../support/fakes/wording.ts';

/** A whole bot that is given news by the test, instead of polling a cluster. */

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;

export const news = (more: Partial<News>): News =>
  withWording({
    kind: 'backup-failed',
    severity: 'error',
    cluster: 'off',
    incident: 'backup/nightly',
    phase: 'opens',
    text: `${BACKUP_FAILED}: 117 wiki on ovh1`,
    ...more,
  });

/** A bot whose monitoring has just started, with news that are dated by its clock. */
export async function openNewsWorld(cluster: Record<string, unknown> = {}, config = {}) {
  const world = await openTestWorld({
    config,
    automations: [],
    simulator: { speed: 0 },
    cluster: { alerts: [{ slack: OPS }], ...cluster },
  });
  const seconds = () => Math.floor(world.clock.now() / 1000);
  const take = async (...news: News[]) => {
    await world.bot.incidents.take('off', news);
    await world.settled();
  };
  const tick = async (afterMs = 0) => {
    if (afterMs > 0) world.clock.passes(afterMs);
    await world.bot.incidents.tick();
    await world.settled();
  };
  const lost = (more: Partial<News> = {}): News =>
    news({
      kind: 'node-lost',
      severity: 'critical',
      incident: 'node/ovh2',
      node: 'ovh2',
      text: `${NODE_UNREACHABLE}: ovh2`,
      startedAt: seconds() - 60,
      ...more,
    });
  const at = () => seconds() - 200;
  const failover = (vmid: number, name: string, more: Partial<News> = {}): News =>
    lost({
      kind: 'ha-failover',
      phase: 'goes-on',
      guest: { vmid, name, type: 'lxc' },
      from: 'ovh2',
      to: 'ovh3',
      startedAt: at(),
      text: `Failover: ${vmid} ${name} from ovh2 to ovh3, starting`,
      dataLoss: {
        basis: `replication job ${vmid}-0 -> ovh3`,
        lastSync: at() - 216,
        lastAlive: at(),
        seconds: [216, 226],
      },
      facts: { rescue: [{ job: `${vmid}-0`, returns: 'ovh2' }], fencedAt: at() + 120 },
      ...more,
    });
  const back = (more: Partial<News> = {}): News =>
    lost({ kind: 'node-back', severity: 'info', phase: 'ends', text: 'ovh2 is back', endedAt: seconds(), ...more });
  const cards = () => world.oscar.sees().filter((text) => !text.includes(MONITORING_STARTED));
  const firstOpenAlert = async () => (await world.store.incidents({ states: ['open'] }))[0]!;

  return { world, take, tick, lost, at, failover, back, cards, firstOpenAlert };
}

/** One that has posted already what existed before. */
export async function open(cluster: Record<string, unknown> = {}, config = {}) {
  const opened = await openNewsWorld(cluster, config);
  await opened.world.bot.incidents.take('off', []);
  opened.world.clock.passes(3 * MINUTE);
  return opened;
}

/** Quiet since an hour, or from `from` on, for two hours more. */
export const openQuiet = (more: Record<string, unknown> = {}, from = -HOUR) => {
  const now = Date.now() + 3 * MINUTE;
  const time = (ms: number) =>
    new Intl.DateTimeFormat('en-GB', { timeZone: 'Europe/Paris', hour: '2-digit', minute: '2-digit' }).format(ms);
  const quiet = { from: time(now + from), to: time(now + 2 * HOUR) };
  // No daily report: its hour may come while time passes.
  return open({ alerts: [{ slack: OPS, quiet, digest: false, ...more }] });
};
